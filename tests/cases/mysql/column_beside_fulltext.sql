-- A table with a full-text index gets a column.
-- one way
CREATE TABLE t (id int PRIMARY KEY, body text, FULLTEXT (body));
INSERT INTO t VALUES (1, 'words');
-- change
ALTER TABLE t ADD COLUMN n int DEFAULT 7;
-- nowhere
SELECT 1 FROM t WHERE NOT n <=> 7;
