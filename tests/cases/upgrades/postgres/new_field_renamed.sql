-- A column that a later file renames is added under its last name.
CREATE TABLE person (id int NOT NULL PRIMARY KEY, a int NOT NULL, b int);
INSERT INTO person VALUES (1, 10, 100), (2, 20, 200);
-- file
ALTER TABLE person ADD COLUMN url text DEFAULT '' NOT NULL;
ALTER TABLE person ALTER COLUMN url DROP DEFAULT;
CREATE INDEX person_url ON person (url);
-- file
ALTER TABLE person RENAME COLUMN url TO link;
