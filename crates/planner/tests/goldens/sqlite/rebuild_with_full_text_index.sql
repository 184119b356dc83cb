CREATE TABLE docs (id TEXT PRIMARY KEY, body TEXT);
INSERT INTO docs VALUES ('z', 'zebra'), ('gone', 'nothing'), ('a', 'ant');
DELETE FROM docs WHERE id = 'gone';
CREATE VIRTUAL TABLE docs_fts USING fts5(body, content='docs');
-- change
CREATE TABLE new_docs (id TEXT PRIMARY KEY, body TEXT, title TEXT);
INSERT INTO new_docs (id, body) SELECT id, body FROM docs;
DROP TABLE docs;
ALTER TABLE new_docs RENAME TO docs;
-- lockstep: revert INSERT INTO docs_fts (docs_fts) VALUES ('rebuild')
INSERT INTO docs_fts (docs_fts) VALUES ('rebuild');
