-- A view may take all columns if the type only grows.
CREATE TABLE person (id int PRIMARY KEY, name varchar(20));
CREATE VIEW people AS SELECT * FROM person;
-- file
DROP VIEW people;
ALTER TABLE person ALTER COLUMN name TYPE varchar(255);
CREATE VIEW people AS SELECT * FROM person;
-- both releases
INSERT INTO people VALUES (1, repeat('a', 100));
