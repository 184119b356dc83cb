-- Batches follow an enum in the order of its labels.
CREATE TABLE t (e enum('z', 'a'), id int, v int, PRIMARY KEY (e, id));
INSERT INTO t WITH RECURSIVE n (id) AS (SELECT 1 UNION ALL SELECT id + 1 FROM n WHERE id < 900) SELECT 1 + id % 2, id, id FROM n;
-- change
ALTER TABLE t MODIFY v bigint;
-- nowhere
SELECT 1 FROM t WHERE NOT v <=> id;
