-- Two keys are one to the copy.
-- blocked later: every row of t is in its copy
-- fails anyway: different numbers of rows
CREATE TABLE t (id TEXT PRIMARY KEY, a TEXT);
INSERT INTO t VALUES ('k', 'x');
-- change
CREATE TABLE t_new (id TEXT PRIMARY KEY COLLATE NOCASE, a TEXT NOT NULL);
INSERT INTO t_new (id, a) SELECT id, a FROM t;
DROP TABLE t;
ALTER TABLE t_new RENAME TO t;
-- meanwhile
INSERT INTO t VALUES ('K', 'x');
