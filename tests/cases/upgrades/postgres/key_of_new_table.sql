-- The old release cannot delete a row that a new table refers to, and the plan says so.
-- hazard: new_key_blocks_deletes
CREATE TABLE person (id int NOT NULL PRIMARY KEY, a int NOT NULL, b int);
INSERT INTO person VALUES (1, 10, 100), (2, 20, 200);
-- file
CREATE TABLE visit (id int NOT NULL PRIMARY KEY, person_id int, FOREIGN KEY (person_id) REFERENCES person (id));
