-- The new release deletes a row that a table which it does not know refers to.
CREATE TABLE person (id int NOT NULL PRIMARY KEY, a int NOT NULL, b int);
INSERT INTO person VALUES (1, 10, 100), (2, 20, 200);
CREATE TABLE visit (id int PRIMARY KEY, person_id int REFERENCES person);
INSERT INTO visit VALUES (1, 1);
-- file
DROP TABLE visit;
-- both releases
DELETE FROM person WHERE id = 1;
