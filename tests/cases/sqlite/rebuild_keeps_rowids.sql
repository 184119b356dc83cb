-- A rebuild keeps the rowids, so a full-text index finds the same rows during and after it, and after a rollback.
CREATE TABLE docs (id TEXT NOT NULL PRIMARY KEY, body TEXT);
INSERT INTO docs VALUES ('z', 'zebra'), ('gone', 'nothing'), ('m', 'mouse'), ('a', 'ant');
DELETE FROM docs WHERE id = 'gone';
CREATE VIRTUAL TABLE docs_fts USING fts5(body, content='docs');
INSERT INTO docs_fts (docs_fts) VALUES ('rebuild');
-- change
CREATE TABLE docs_new (id TEXT NOT NULL PRIMARY KEY, body TEXT, title TEXT);
INSERT INTO docs_new (id, body) SELECT id, body FROM docs;
DROP TABLE docs;
ALTER TABLE docs_new RENAME TO docs;
-- meanwhile
UPDATE docs SET body = 'zebra' WHERE id = 'z';
-- nowhere
SELECT 1 WHERE (SELECT body FROM docs_fts WHERE docs_fts MATCH 'zebra') IS NOT 'zebra';
SELECT 1 WHERE (SELECT body FROM docs_fts WHERE docs_fts MATCH 'ant') IS NOT 'ant';
-- back
SELECT 1 WHERE (SELECT body FROM docs_fts WHERE docs_fts MATCH 'ant') IS NOT 'ant';
