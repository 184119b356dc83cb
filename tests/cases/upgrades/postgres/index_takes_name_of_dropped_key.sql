-- The old key is renamed out of the way, and serves the old release until that has left.
-- hazard: unique_until_dropped
CREATE TABLE person (id int NOT NULL PRIMARY KEY, a int NOT NULL, b int);
INSERT INTO person VALUES (1, 10, 100), (2, 20, 200);
ALTER TABLE person ADD CONSTRAINT person_key UNIQUE (a);
-- file
ALTER TABLE person DROP CONSTRAINT person_key;
CREATE UNIQUE INDEX person_key ON person (a, b);
-- both releases
INSERT INTO person VALUES (3, 10, 100) ON CONFLICT (a) DO NOTHING;
INSERT INTO person VALUES (3, 10, 100) ON CONFLICT (a, b) DO NOTHING;
