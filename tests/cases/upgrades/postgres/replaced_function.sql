-- The old release gets the new fee.
-- hazard: definition_shared
CREATE TABLE items (id int PRIMARY KEY);
CREATE FUNCTION fee(amount int) RETURNS int LANGUAGE sql AS $$ SELECT amount / 10 $$;
-- file
CREATE OR REPLACE FUNCTION fee(amount int) RETURNS int LANGUAGE sql AS $$ SELECT amount / 20 $$;
