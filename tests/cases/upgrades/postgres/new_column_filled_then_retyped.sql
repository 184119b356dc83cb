-- A new column that has values keeps its first type until they are converted.
-- gap: types_differ
CREATE TABLE person (id int NOT NULL PRIMARY KEY, a int NOT NULL, b int);
INSERT INTO person VALUES (1, 10, 100), (2, 20, 200);
-- file
ALTER TABLE person ADD COLUMN code int DEFAULT 7;
-- file
ALTER TABLE person ALTER COLUMN code TYPE numeric;
