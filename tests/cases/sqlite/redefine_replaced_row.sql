-- OR REPLACE removes a row from the copy only.
-- blocked later: every row of t is in its copy
-- fails anyway: different numbers of rows
CREATE TABLE t (id INTEGER PRIMARY KEY, a TEXT);
INSERT INTO t VALUES (1, 'x'), (2, 'y');
-- change
CREATE TABLE t_new (id INTEGER PRIMARY KEY, a TEXT UNIQUE);
INSERT INTO t_new (id, a) SELECT id, a FROM t;
DROP TABLE t;
ALTER TABLE t_new RENAME TO t;
-- meanwhile
INSERT OR REPLACE INTO t VALUES (3, 'x');
