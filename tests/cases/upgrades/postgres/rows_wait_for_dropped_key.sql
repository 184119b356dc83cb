-- Rows that a unique index would reject wait until it is gone.
-- gap: depends_on_late_step
CREATE TABLE person (id int NOT NULL PRIMARY KEY, a int NOT NULL, b int);
INSERT INTO person VALUES (1, 10, 100), (2, 20, 200);
CREATE UNIQUE INDEX person_a ON person (a);
-- file
DROP INDEX person_a;
-- file
INSERT INTO person (id, a) VALUES (3, 10);
