-- The view is never missing, and the old release reads the dropped column until the finish.
-- no hazard: absent_meanwhile
CREATE TABLE person (id int PRIMARY KEY, fax int, age int);
CREATE VIEW people AS SELECT id, fax, age FROM person;
INSERT INTO person VALUES (1, 10, 20);
-- file
DROP VIEW people;
ALTER TABLE person DROP COLUMN fax;
CREATE VIEW people AS SELECT person.* FROM person;
