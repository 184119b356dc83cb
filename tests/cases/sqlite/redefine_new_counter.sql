-- A new AUTOINCREMENT key gives no number twice.
-- one way
CREATE TABLE t (k TEXT PRIMARY KEY);
INSERT INTO t VALUES ('x'), ('y');
-- change
CREATE TABLE t_new (id INTEGER PRIMARY KEY AUTOINCREMENT, k TEXT UNIQUE);
INSERT INTO t_new (k) SELECT k FROM t;
DROP TABLE t;
ALTER TABLE t_new RENAME TO t;
-- afterwards
DELETE FROM t;
INSERT INTO t (k) VALUES ('z');
-- nowhere
SELECT id FROM t WHERE id <= 2;
