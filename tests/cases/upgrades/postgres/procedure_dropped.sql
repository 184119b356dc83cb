-- A procedure serves the old release until the finish, and so does a function that is dropped as a routine.
CREATE TABLE visits (id int PRIMARY KEY);
CREATE PROCEDURE visit(number int) LANGUAGE sql AS $$ INSERT INTO visits (id) VALUES (number) $$;
CREATE FUNCTION next_visit() RETURNS int LANGUAGE sql AS $$ SELECT 7 $$;
-- file
DROP PROCEDURE visit(IN number int);
DROP ROUTINE IF EXISTS next_visit;
ALTER TABLE visits ADD COLUMN note text;
-- both releases
CALL visit(next_visit());
-- nowhere
SELECT 7 EXCEPT SELECT id FROM visits;
