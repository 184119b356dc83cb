-- The old release does without a unique key, so rows that break it need not wait.
CREATE TABLE person (id int NOT NULL PRIMARY KEY, a int NOT NULL, b int);
INSERT INTO person VALUES (1, 10, 100), (2, 20, 200);
CREATE UNIQUE INDEX person_a ON person (a);
-- file
-- lockstep: compatible
DROP INDEX person_a ON person;
-- file
-- lockstep: revert UPDATE person SET a = id * 10
UPDATE person SET a = 10;
-- both releases
INSERT INTO person (id, a) VALUES (3, 10);
