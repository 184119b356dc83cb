-- A column that only exists between two files is the source of another one.
CREATE TABLE person (id int NOT NULL PRIMARY KEY, a int NOT NULL, b int);
INSERT INTO person VALUES (1, 10, 100), (2, 20, 200);
-- file
ALTER TABLE person ADD COLUMN invited boolean DEFAULT false NOT NULL;
ALTER TABLE person ALTER COLUMN invited DROP DEFAULT;
-- file
ALTER TABLE person ADD COLUMN origin varchar(32) DEFAULT 'manual' NOT NULL;
ALTER TABLE person ALTER COLUMN origin DROP DEFAULT;
UPDATE person SET origin = 'invitation' WHERE person.invited;
ALTER TABLE person DROP COLUMN invited CASCADE;
-- both releases
INSERT INTO person (id, a) VALUES (3, 30);
INSERT INTO person (id, a, origin) VALUES (4, 40, 'import');
