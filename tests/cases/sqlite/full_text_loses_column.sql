-- SQLite drops a column that a full-text index reads, so the plan warns.
-- one way
-- hazard: the full-text index words reads docs.body
CREATE TABLE docs (id INTEGER PRIMARY KEY, body TEXT);
CREATE VIRTUAL TABLE words USING fts5(body, content=docs, content_rowid=id);
-- change
ALTER TABLE docs DROP COLUMN body;
