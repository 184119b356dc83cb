-- Every row would be the first.
-- refused: would see only one row
CREATE TABLE t (id INTEGER PRIMARY KEY, a TEXT);
INSERT INTO t VALUES (1, 'x'), (2, 'y');
-- change
CREATE TABLE t_new (id INTEGER PRIMARY KEY, a TEXT, place INTEGER);
INSERT INTO t_new (id, a, place) SELECT id, a, row_number() OVER (ORDER BY id) FROM t;
DROP TABLE t;
ALTER TABLE t_new RENAME TO t;
