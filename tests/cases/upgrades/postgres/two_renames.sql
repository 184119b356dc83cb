-- Two columns of one table have both names at the same time.
CREATE TABLE tally (id int PRIMARY KEY, name text NOT NULL UNIQUE, hits int DEFAULT 1);
INSERT INTO tally VALUES (1, 'a', 5);
-- file
ALTER TABLE tally RENAME COLUMN name TO label;
ALTER TABLE tally RENAME COLUMN hits TO total;
-- both releases
INSERT INTO tally (id, name, hits) VALUES (2, 'old', 2);
INSERT INTO tally (id, label, total) VALUES (3, 'new', 3);
-- nowhere
SELECT 1 WHERE (SELECT string_agg(label || total, ' ' ORDER BY id) FROM tally) IS DISTINCT FROM 'a5 old2 new3';
