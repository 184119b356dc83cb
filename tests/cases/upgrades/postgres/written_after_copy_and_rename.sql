-- The files give a copied column another name before its drop, which still waits.
CREATE TABLE prefs (id int PRIMARY KEY, chat text);
INSERT INTO prefs VALUES (1, 'a');
-- file
CREATE TABLE chats (id int PRIMARY KEY, chat text);
INSERT INTO chats SELECT id, chat FROM prefs;
ALTER TABLE prefs RENAME COLUMN chat TO old_chat;
-- file
ALTER TABLE prefs DROP COLUMN old_chat;
-- both releases
UPDATE prefs SET chat = 'late';
-- waits for
UPDATE prefs SET chat = 'a';
