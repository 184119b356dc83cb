-- A copy does not give out the numbers of deleted rows.
-- one way
CREATE TABLE t (id int AUTO_INCREMENT PRIMARY KEY);
INSERT INTO t VALUES (1), (2), (900);
DELETE FROM t WHERE id = 900;
-- change
ALTER TABLE t MODIFY id bigint NOT NULL AUTO_INCREMENT;
-- afterwards
INSERT INTO t VALUES ();
-- nowhere
SELECT 1 FROM t WHERE id BETWEEN 3 AND 900;
