-- A column comes although an earlier file drops another one.
CREATE TABLE person (id int NOT NULL PRIMARY KEY, a int NOT NULL, b int);
INSERT INTO person VALUES (1, 10, 100), (2, 20, 200);
-- file
ALTER TABLE person DROP COLUMN b;
-- file
ALTER TABLE person ADD COLUMN c int;
CREATE UNIQUE INDEX person_c ON person (c);
CREATE TABLE fresh (id int NOT NULL PRIMARY KEY);
