-- A new unique key is in force before the copy is made, so OR REPLACE removes the same row from the table and from its copy.
CREATE TABLE t (id INTEGER PRIMARY KEY, a TEXT);
INSERT INTO t VALUES (1, 'x'), (2, 'y');
-- change
CREATE TABLE t_new (id INTEGER PRIMARY KEY, a TEXT UNIQUE);
INSERT INTO t_new (id, a) SELECT id, a FROM t;
DROP TABLE t;
ALTER TABLE t_new RENAME TO t;
-- meanwhile
INSERT OR REPLACE INTO t VALUES (3, 'x');
-- nowhere
SELECT 1 WHERE (SELECT group_concat(id || a ORDER BY id) FROM t) IS NOT '2y,3x';
