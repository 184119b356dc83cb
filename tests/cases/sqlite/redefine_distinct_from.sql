-- The FROM of IS DISTINCT FROM does not end the values of a rebuild, so rows that are written meanwhile are kept.
-- hazard: are planned as one rebuild
-- one way
CREATE TABLE t (id INTEGER PRIMARY KEY, a TEXT, b TEXT);
INSERT INTO t VALUES (1, 'x', NULL), (2, NULL, NULL);
-- change
CREATE TABLE t_new (id INTEGER PRIMARY KEY, a TEXT, b TEXT, differs INTEGER, same INTEGER);
INSERT INTO t_new SELECT id, a, b, a IS DISTINCT FROM b, a IS NOT DISTINCT FROM b FROM t;
DROP TABLE t;
ALTER TABLE t_new RENAME TO t;
-- meanwhile
INSERT INTO t (id, a, b) VALUES (3, 'x', 'y');
-- nowhere
SELECT 1 WHERE (SELECT group_concat(differs || same) FROM t) IS NOT '10,01,10';
