-- A DELETE takes all rows without a key from the table that waits aside.
-- blocked later: every row of t is in its copy
-- fails anyway: different numbers of rows
CREATE TABLE t (k TEXT PRIMARY KEY, a TEXT);
INSERT INTO t VALUES ('k', 'x');
-- change
ALTER TABLE t RENAME COLUMN a TO b;
-- meanwhile
INSERT INTO t (k, a) VALUES (NULL, 'y'), (NULL, 'z');
DELETE FROM t WHERE a = 'y';
