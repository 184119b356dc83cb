-- The old table is renamed first, and only some rows are copied.
CREATE TABLE t (id integer PRIMARY KEY, name text, fax text);
INSERT INTO t VALUES (1, 'x', 'y'), (2, NULL, 'y');
-- file
ALTER TABLE t RENAME TO t_old;
CREATE TABLE t (id integer PRIMARY KEY, name text NOT NULL, fax text);
INSERT INTO t (id, name, fax) SELECT id, name, fax FROM t_old WHERE name IS NOT NULL;
DROP TABLE t_old;
-- both releases
INSERT INTO t VALUES (3, 'z', 'y');
-- nowhere
SELECT 1 WHERE (SELECT sum(id) FROM t) <> 4;
