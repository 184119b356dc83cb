-- A column in an index with an expression gets another type.
-- one way
-- keeps: bigint
CREATE TABLE t (id int PRIMARY KEY, v int, KEY c ((id + 1), v));
INSERT INTO t VALUES (1, 2);
-- change
ALTER TABLE t MODIFY v bigint;
