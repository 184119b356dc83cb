-- A job overtakes an earlier drop. A later drop waits, since the job may have copied that column.
-- hazard: job
-- hazard: writes_after_copy_lost
CREATE TABLE person (id int NOT NULL PRIMARY KEY, a int NOT NULL, b int);
INSERT INTO person VALUES (1, 10, 100), (2, 20, 200);
CREATE TABLE fax (id int NOT NULL PRIMARY KEY);
-- file
DROP TABLE fax;
ALTER TABLE person ADD COLUMN c int;
-- lockstep: job copy_b touches person
-- file
ALTER TABLE person DROP COLUMN b;
-- both releases
UPDATE person SET b = 101 WHERE id = 1;
-- waits for
UPDATE person SET b = 100 WHERE id = 1;
