-- A column that a later file drops is never added.
-- steps: 1
CREATE TABLE person (id int NOT NULL PRIMARY KEY, a int NOT NULL, b int);
INSERT INTO person VALUES (1, 10, 100), (2, 20, 200);
-- file
ALTER TABLE person ADD COLUMN passing int NOT NULL DEFAULT 1;
ALTER TABLE person ALTER COLUMN passing DROP DEFAULT;
ALTER TABLE person ADD COLUMN c int;
-- file
ALTER TABLE person DROP COLUMN passing;
