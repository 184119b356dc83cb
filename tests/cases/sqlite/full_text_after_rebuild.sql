-- A full-text index is rebuilt after its content table, as the file says.
-- one way
CREATE TABLE docs (id TEXT PRIMARY KEY, body TEXT);
INSERT INTO docs VALUES ('z', 'zebra'), ('gone', 'nothing'), ('m', 'mouse'), ('a', 'ant');
DELETE FROM docs WHERE id = 'gone';
CREATE VIRTUAL TABLE docs_fts USING fts5(body, content='docs');
INSERT INTO docs_fts (docs_fts) VALUES ('rebuild');
-- change
CREATE TABLE docs_new (id TEXT PRIMARY KEY, body TEXT);
INSERT INTO docs_new (id, body) SELECT id, body || ' animal' FROM docs;
DROP TABLE docs;
ALTER TABLE docs_new RENAME TO docs;
INSERT INTO docs_fts (docs_fts) VALUES ('rebuild');
-- nowhere
SELECT 1 WHERE (SELECT body FROM docs_fts WHERE docs_fts MATCH 'zebra') IS NOT 'zebra animal';
SELECT 1 WHERE (SELECT count(*) FROM docs_fts WHERE docs_fts MATCH 'animal') <> 3;
