-- ANALYZE runs, for an index and for all tables, and holds up no later statement.
CREATE TABLE notes (id integer PRIMARY KEY, body text, fax text);
CREATE TABLE tags (name text UNIQUE);
INSERT INTO notes VALUES (1, 'a', NULL);
INSERT INTO tags VALUES ('a');
-- file
CREATE INDEX by_body ON notes (body);
ANALYZE by_body;
ALTER TABLE notes DROP COLUMN fax;
-- file
ANALYZE;
ALTER TABLE notes ADD COLUMN size integer;
-- both releases
INSERT INTO notes (id, fax, size) VALUES (2, 'f', 1);
-- nowhere
VALUES ('notes'), ('tags') EXCEPT SELECT tbl FROM sqlite_stat1;
