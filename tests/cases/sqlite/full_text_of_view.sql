-- A new full-text index that reads a view is filled after the view's table was updated.
-- one way
CREATE TABLE docs (number INTEGER PRIMARY KEY, body TEXT);
INSERT INTO docs VALUES (5, 'zebra'), (9, 'ant');
CREATE VIEW texts AS SELECT number, body FROM docs;
-- change
UPDATE docs SET body = 'horse' WHERE number = 5;
CREATE VIRTUAL TABLE words USING fts5(body, content = "Texts", content_rowid = number);
INSERT INTO words (words) VALUES ('rebuild');
-- nowhere
SELECT 1 WHERE (SELECT rowid FROM words WHERE words MATCH 'horse') IS NOT 5;
