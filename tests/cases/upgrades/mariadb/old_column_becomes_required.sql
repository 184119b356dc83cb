-- A NULL from the old release would block the finish.
-- hazard: required_later
CREATE TABLE items (id integer PRIMARY KEY, price integer);
-- file
ALTER TABLE items MODIFY price integer NOT NULL;
