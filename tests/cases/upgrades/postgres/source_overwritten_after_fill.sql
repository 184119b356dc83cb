-- The source of a new column is overwritten: that must wait, or the trigger would overwrite the copy, too.
-- gap: depends_on_late_step
CREATE TABLE person (id int NOT NULL PRIMARY KEY, a int NOT NULL, b int);
INSERT INTO person VALUES (1, 10, 100), (2, 20, 200);
-- file
ALTER TABLE person ADD COLUMN old_b int;
UPDATE person SET old_b = b;
UPDATE person SET b = 0;
