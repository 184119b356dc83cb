-- OR IGNORE keeps a row out of the copy.
-- blocked later: every row of t is in its copy
-- fails anyway: different numbers of rows
CREATE TABLE t (id INTEGER PRIMARY KEY, a TEXT);
INSERT INTO t VALUES (1, 'x'), (2, 'y');
-- change
CREATE TABLE t_new (id INTEGER PRIMARY KEY, a TEXT NOT NULL);
INSERT INTO t_new (id, a) SELECT id, a FROM t;
DROP TABLE t;
ALTER TABLE t_new RENAME TO t;
-- meanwhile
UPDATE OR IGNORE t SET a = NULL WHERE id = 2;
