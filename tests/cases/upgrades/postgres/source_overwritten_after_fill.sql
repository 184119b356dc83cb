-- The source of a new column is overwritten, and the copy keeps the earlier values.
CREATE TABLE person (id int NOT NULL PRIMARY KEY, a int NOT NULL, b int);
INSERT INTO person VALUES (1, 10, 100), (2, 20, 200);
-- file
ALTER TABLE person ADD COLUMN old_b int;
UPDATE person SET old_b = b;
UPDATE person SET b = 0;
