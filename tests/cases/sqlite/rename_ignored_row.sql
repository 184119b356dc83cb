-- OR IGNORE keeps a row out of the table that waits aside.
-- blocked later: every row of t is in its copy
-- fails anyway: different numbers of rows
CREATE TABLE t (id INTEGER PRIMARY KEY, a TEXT, g AS (upper(a)) STORED UNIQUE);
INSERT INTO t VALUES (1, 'x');
-- change
ALTER TABLE t RENAME COLUMN a TO b;
-- meanwhile
INSERT OR IGNORE INTO t (id, b) VALUES (2, 'X');
