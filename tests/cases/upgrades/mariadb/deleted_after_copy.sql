-- The drop of a copied table waits while a row that was deleted lives on in the copy.
CREATE TABLE prefs (id integer PRIMARY KEY, chat varchar(20));
INSERT INTO prefs VALUES (1, 'a'), (2, 'b');
-- file
CREATE TABLE chats (id integer PRIMARY KEY, chat varchar(20));
INSERT INTO chats SELECT id, chat FROM prefs;
DROP TABLE prefs;
-- both releases
DELETE FROM prefs WHERE id = 2;
-- waits for
INSERT INTO prefs VALUES (2, 'b');
