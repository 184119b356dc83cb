-- The new release needs nothing of a table that goes piece by piece.
CREATE TABLE person (id int NOT NULL PRIMARY KEY, a int NOT NULL, b int);
INSERT INTO person VALUES (1, 10, 100), (2, 20, 200);
CREATE TABLE visit (id int PRIMARY KEY, person_id int NOT NULL CONSTRAINT of_person REFERENCES person, page text NOT NULL);
-- file
ALTER TABLE visit DROP CONSTRAINT of_person;
ALTER TABLE visit DROP COLUMN person_id;
ALTER TABLE visit DROP COLUMN page;
DROP TABLE visit;
