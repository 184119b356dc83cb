-- A hidden column keeps its position, and subscribers get it under its hidden name.
-- hazard: an INSERT without a list of columns writes the next column's value into it
-- hazard: subscribers stop unless their table has lockstep_dropped_
-- one way

CREATE TABLE customers (id int PRIMARY KEY, fax text, email text);

-- change
ALTER TABLE customers DROP COLUMN fax;
