-- The default of a new field goes late, and the change of another column does not wait for that.
CREATE TABLE person (id int NOT NULL PRIMARY KEY, a int NOT NULL, b int);
INSERT INTO person VALUES (1, 10, 100), (2, 20, 200);
-- file
ALTER TABLE person ADD COLUMN url text DEFAULT '' NOT NULL;
ALTER TABLE person ALTER COLUMN url DROP DEFAULT;
ALTER TABLE person ALTER COLUMN a DROP NOT NULL;
