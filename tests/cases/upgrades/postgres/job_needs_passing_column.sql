-- A column that a later file drops is added all the same, for the jobs in between. Each job is a step. These need no question.
-- no hazard: superseded
-- steps: 5
CREATE TABLE person (id int NOT NULL PRIMARY KEY, a int NOT NULL, b int);
INSERT INTO person VALUES (1, 10, 100), (2, 20, 200);
-- file
ALTER TABLE person ADD COLUMN scratch int;
-- lockstep: run before
-- lockstep: job first
-- lockstep: run before
-- lockstep: job second
-- file
ALTER TABLE person DROP COLUMN scratch;
