-- A copy that lacks a row never replaces its table.
-- blocked later: every row of t is in its copy
-- fails anyway: different numbers of rows
CREATE TABLE t (id INTEGER PRIMARY KEY, a TEXT);
INSERT INTO t VALUES (1, 'x'), (2, 'y');
-- change
CREATE TABLE t_new (id INTEGER PRIMARY KEY, a TEXT CHECK (a <> ''));
INSERT INTO t_new (id, a) SELECT id, a FROM t;
DROP TABLE t;
ALTER TABLE t_new RENAME TO t;
-- meanwhile
DELETE FROM lockstep_new_t_e3b98a4d WHERE id = 1;
