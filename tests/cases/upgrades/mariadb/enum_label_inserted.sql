-- A new label is appended before the deployment, and takes its place in the finish. Rows keep their labels, not their numbers.
-- hazard: labels_move_later
CREATE TABLE t (id int PRIMARY KEY, state enum('a', 'c', 'old') NOT NULL DEFAULT 'a');
INSERT INTO t VALUES (1, 'a'), (2, 'c');
-- file
ALTER TABLE t MODIFY state enum('a', 'b', 'c') NOT NULL DEFAULT 'b';
-- both releases
INSERT INTO t (id, state) VALUES (3, 'b'), (4, 'old');
UPDATE t SET state = 'c' WHERE id = 4;
INSERT INTO t (id) VALUES (5);
-- nowhere
SELECT * FROM t WHERE state <> ELT(id, 'a', 'c', 'b', 'c', 'b');
