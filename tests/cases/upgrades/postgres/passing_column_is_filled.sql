-- A column that only exists between two files is filled, and dropped again.
CREATE TABLE person (id int NOT NULL PRIMARY KEY, a int NOT NULL, b int);
INSERT INTO person VALUES (1, 10, 100), (2, 20, 200);
-- file
ALTER TABLE person ADD COLUMN total int;
UPDATE person SET total = a + b;
ALTER TABLE person ALTER COLUMN total SET NOT NULL;
-- file
ALTER TABLE person DROP COLUMN total;
ALTER TABLE person ADD COLUMN c int;
-- both releases
INSERT INTO person (id, a) VALUES (3, 30);
INSERT INTO person (id, a, c) VALUES (4, 40, 4);
