-- The new column is only added once the index is gone: the plan does not carry it over.
CREATE TABLE person (id int NOT NULL PRIMARY KEY, a int NOT NULL, b int);
INSERT INTO person VALUES (1, 10, 100), (2, 20, 200);
CREATE INDEX person_a ON person (a);
-- file
DROP INDEX person_a;
-- file
ALTER TABLE person ALTER COLUMN a TYPE bigint;
