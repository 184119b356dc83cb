-- A table is renamed after its columns have changed: the rename comes first.
CREATE TABLE person (id int NOT NULL PRIMARY KEY, a int NOT NULL, b int);
INSERT INTO person VALUES (1, 10, 100), (2, 20, 200);
-- file
ALTER TABLE person RENAME COLUMN a TO age;
ALTER TABLE person DROP COLUMN b;
-- file
ALTER TABLE person RENAME TO people;
ALTER TABLE people ADD COLUMN c int;
-- both releases
INSERT INTO person (id, a, b) VALUES (3, 30, 300);
INSERT INTO people (id, age, c) VALUES (4, 40, 400);
-- nowhere
SELECT 1 WHERE (SELECT string_agg(age::text, ' ' ORDER BY id) FROM people) IS DISTINCT FROM '10 20 30 40';
