-- Rows without a key keep apart.
CREATE TABLE t (k TEXT PRIMARY KEY, a TEXT);
INSERT INTO t VALUES ('k', 'w');
-- change
ALTER TABLE t RENAME TO u;
-- meanwhile
INSERT INTO u VALUES (NULL, 'x'), (NULL, 'y');
INSERT INTO t VALUES (NULL, 'z');
DELETE FROM u WHERE a = 'y';
-- nowhere
SELECT 1 WHERE (SELECT group_concat(a) FROM (SELECT a FROM u ORDER BY a)) IS NOT 'w,x,z';
