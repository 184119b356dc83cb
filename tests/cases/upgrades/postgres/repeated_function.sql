-- A file that repeats a function changes nothing for the old release.
-- no hazard: definition_shared
CREATE TABLE items (id int PRIMARY KEY);
CREATE FUNCTION fee(amount int) RETURNS int LANGUAGE sql AS $$ SELECT amount / 10 $$;
-- file
CREATE OR REPLACE FUNCTION fee(amount int) RETURNS int LANGUAGE sql AS $$ select amount/10 $$;
