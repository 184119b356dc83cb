-- An index keeps its name for as long as its column is there.
-- gap: name_still_in_use
CREATE TABLE person (id int NOT NULL PRIMARY KEY, a int NOT NULL, b int);
INSERT INTO person VALUES (1, 10, 100), (2, 20, 200);
CREATE INDEX person_key ON person (b);
-- file
ALTER TABLE person DROP COLUMN b;
CREATE UNIQUE INDEX person_key ON person (a);
