-- The drop of a copied table waits while it has a write that the copy has missed.
CREATE TABLE prefs (id integer PRIMARY KEY, chat varchar(20));
INSERT INTO prefs VALUES (1, 'a'), (2, 'b');
-- file
CREATE TABLE chats (id integer PRIMARY KEY, chat varchar(20));
INSERT INTO chats SELECT id, chat FROM prefs;
DROP TABLE prefs;
-- both releases
UPDATE prefs SET chat = 'late' WHERE id = 2;
-- waits for
UPDATE chats SET chat = 'late' WHERE id = 2;
UPDATE prefs SET chat = 'b' WHERE id = 2;
