-- A column is copied to another table and dropped. Rows of the new release do not hold the drop back.
CREATE TABLE prefs (id integer PRIMARY KEY, chat varchar(20), theme varchar(20));
INSERT INTO prefs VALUES (1, 'a', 'dark'), (2, NULL, 'dark');
-- file
CREATE TABLE chats (id integer PRIMARY KEY, chat varchar(20));
INSERT INTO chats SELECT id, chat FROM prefs WHERE chat IS NOT NULL;
ALTER TABLE prefs DROP COLUMN chat;
-- both releases
UPDATE prefs SET theme = 'light' WHERE id = 1;
INSERT INTO prefs (id, theme) VALUES (3, 'dark');
UPDATE chats SET chat = 'b';
-- nowhere
SELECT 1 FROM chats WHERE chat <> 'b';
