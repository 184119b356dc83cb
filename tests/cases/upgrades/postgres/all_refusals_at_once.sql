-- Each refused statement is named with its file, but not one that only fails because of another.
-- refused: 1_file.sql: line 1
-- refused: 3_file.sql: line 2
CREATE TABLE person (id int NOT NULL PRIMARY KEY, a int NOT NULL, b int);
INSERT INTO person VALUES (1, 10, 100), (2, 20, 200);
-- file
ALTER TABLE person ADD COLUMN c int NOT NULL;
-- file
ALTER TABLE person ALTER COLUMN c SET DEFAULT 1;
-- file
CREATE TABLE fresh (id int PRIMARY KEY);
VACUUM FULL person;
