-- A column that one file adds gets another type in the next.
CREATE TABLE person (id int NOT NULL PRIMARY KEY, a int NOT NULL, b int);
INSERT INTO person VALUES (1, 10, 100), (2, 20, 200);
-- file
ALTER TABLE person ADD COLUMN code int;
-- file
ALTER TABLE person ALTER COLUMN code TYPE text;
-- both releases
INSERT INTO person (id, a) VALUES (3, 30);
INSERT INTO person (id, a, code) VALUES (4, 40, 'x');
