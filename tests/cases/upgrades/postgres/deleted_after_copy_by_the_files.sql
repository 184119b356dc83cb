-- The drop does not wait for rows that the files themselves delete.
CREATE TABLE prefs (id integer PRIMARY KEY, chat varchar(20));
INSERT INTO prefs VALUES (1, 'a'), (2, 'b');
-- file
CREATE TABLE chats (id integer PRIMARY KEY, chat varchar(20));
INSERT INTO chats SELECT id, chat FROM prefs;
DELETE FROM prefs;
DROP TABLE prefs;
