-- A view that loses a column is exchanged after the old release has left.
-- hazard: definition_shared
CREATE TABLE t (id int PRIMARY KEY, a int);
CREATE VIEW v AS SELECT id, a FROM t;
INSERT INTO t VALUES (1, 10);
-- file
DROP VIEW v;
ALTER TABLE t DROP COLUMN a;
CREATE VIEW v AS SELECT id FROM t;
-- both releases
SELECT a FROM v;
