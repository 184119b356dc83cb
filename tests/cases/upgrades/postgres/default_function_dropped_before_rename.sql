-- The view under a table's old name does not keep the function of a default from being dropped.
CREATE FUNCTION greeting() RETURNS text LANGUAGE sql AS 'SELECT ''hello''';
CREATE TABLE staff (id int PRIMARY KEY, greeting text DEFAULT greeting());
-- file
ALTER TABLE staff ALTER COLUMN greeting DROP DEFAULT;
DROP FUNCTION greeting();
-- file
ALTER TABLE staff RENAME TO people;
-- both releases
INSERT INTO staff (id) VALUES (1);
INSERT INTO people (id, greeting) VALUES (2, 'hi');
