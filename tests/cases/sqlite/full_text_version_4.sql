-- FTS4 names its content table too.
-- one way
CREATE TABLE docs (id TEXT NOT NULL PRIMARY KEY, body TEXT);
INSERT INTO docs VALUES ('z', 'zebra');
CREATE VIRTUAL TABLE words USING fts4(content="docs", body);
-- change
CREATE TABLE docs_new (id TEXT NOT NULL PRIMARY KEY, body TEXT);
INSERT INTO docs_new SELECT id, 'horse' FROM docs;
DROP TABLE docs;
ALTER TABLE docs_new RENAME TO docs;
INSERT INTO words (words) VALUES ('rebuild');
-- nowhere
SELECT 1 WHERE (SELECT count(*) FROM words WHERE words MATCH 'horse') <> 1;
