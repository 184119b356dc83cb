-- The planner also knows it of a definition that it has only read.
-- refused: cannot carry `UNIQUE (a COLLATE NOCASE)` over
CREATE TABLE t (id INTEGER PRIMARY KEY, a TEXT);
INSERT INTO t VALUES (1, 'x'), (2, 'y');
-- change
CREATE TABLE t_new (id INTEGER PRIMARY KEY, a TEXT, UNIQUE (a COLLATE NOCASE));
INSERT INTO t_new (id, a) SELECT id, a FROM t;
DROP TABLE t;
ALTER TABLE t_new RENAME TO t;
ALTER TABLE t RENAME TO u;
