-- A full-text index comes back with its parser.
CREATE TABLE notes (id int PRIMARY KEY, body varchar(50), FULLTEXT KEY words (body) WITH PARSER ngram) CHARSET utf8mb4;
INSERT INTO notes VALUES (1, '你好世界');
-- change
ALTER TABLE notes DROP INDEX words;
-- back
SELECT 1 FROM notes WHERE MATCH (body) AGAINST ('世界') HAVING count(*) <> 1;
