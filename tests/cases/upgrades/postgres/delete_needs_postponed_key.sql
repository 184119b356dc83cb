-- A foreign key has to wait for a rename, and so has the DELETE that cascades through it.
-- gap: depends_on_late_step
CREATE TABLE person (id int NOT NULL PRIMARY KEY, a int NOT NULL, b int);
INSERT INTO person VALUES (1, 10, 100), (2, 20, 200);
CREATE TABLE visit (id int PRIMARY KEY, who int);
INSERT INTO visit VALUES (1, 1), (2, 2);
-- file
ALTER TABLE visit RENAME COLUMN who TO person_id;
COMMENT ON COLUMN visit.person_id IS 'The rename cannot pass this.';
ALTER TABLE visit ADD FOREIGN KEY (person_id) REFERENCES person ON DELETE CASCADE;
DELETE FROM person WHERE id = 1;
