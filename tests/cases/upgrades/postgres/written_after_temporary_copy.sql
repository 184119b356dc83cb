-- The same when the rows pass through a temporary table.
CREATE TABLE prefs (id int PRIMARY KEY, chat text);
CREATE TABLE chats (id int PRIMARY KEY, chat text);
INSERT INTO prefs VALUES (1, 'a');
-- file
CREATE TEMP TABLE moving (id int, chat text);
INSERT INTO moving SELECT id, chat FROM prefs;
INSERT INTO chats SELECT * FROM moving;
ALTER TABLE prefs DROP COLUMN chat;
-- both releases
UPDATE prefs SET chat = 'late';
-- waits for
UPDATE prefs SET chat = 'a';
