-- Two tables with a foreign key between them are renamed, and so is its column.
CREATE TABLE person (id int NOT NULL PRIMARY KEY, a int NOT NULL, b int);
INSERT INTO person VALUES (1, 10, 100), (2, 20, 200);
CREATE TABLE visit (id int PRIMARY KEY, person_id int REFERENCES person ON UPDATE CASCADE);
INSERT INTO visit VALUES (1, 1);
-- file
BEGIN;
LOCK TABLE person IN ACCESS EXCLUSIVE MODE;
ALTER TABLE person RENAME TO contact;
ALTER TABLE visit RENAME COLUMN person_id TO contact_id;
ALTER TABLE visit RENAME TO contact_visit;
COMMIT;
-- file

-- both releases
INSERT INTO visit (id, person_id) VALUES (2, 2);
INSERT INTO contact_visit (id, contact_id) VALUES (3, 2);
-- nowhere
SELECT id FROM contact_visit WHERE contact_id IS NULL;
