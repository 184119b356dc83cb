-- The new release cannot write NULL, so such a row is the old release's.
-- late rows: no question
CREATE TABLE t (id int NOT NULL PRIMARY KEY, n int);
INSERT INTO t VALUES (1, NULL), (2, 2);
-- file
UPDATE t SET n = 0 WHERE n IS NULL;
ALTER TABLE t MODIFY n int NOT NULL;
-- both releases
INSERT INTO t VALUES (3, NULL);
UPDATE t SET n = NULL WHERE id = 1;
-- nowhere
SELECT count(*) FROM t HAVING count(n) <> 3 OR sum(n) <> 2;
