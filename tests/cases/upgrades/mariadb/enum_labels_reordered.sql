-- Rows keep their labels, not their numbers.
-- hazard: labels_move_later
CREATE TABLE t (id int PRIMARY KEY, state enum('a', 'b'));
INSERT INTO t VALUES (1, 'a'), (2, 'b');
-- file
ALTER TABLE t MODIFY state enum('b', 'a');
-- both releases
INSERT INTO t (id, state) VALUES (3, 'a');
-- nowhere
SELECT * FROM t WHERE state <> ELT(id, 'a', 'b', 'a');
