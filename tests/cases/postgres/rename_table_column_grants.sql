-- The view under the old name of a table gets its column grants, and no others.

-- administrator: CREATE ROLE teller;
CREATE TABLE staff (id int PRIMARY KEY, name text, wage int);
GRANT SELECT, UPDATE (name) ON staff TO teller;

-- change
ALTER TABLE staff RENAME TO people;

-- meanwhile
SELECT 1 / (has_column_privilege('teller', 'staff', 'name', 'UPDATE') AND NOT has_column_privilege('teller', 'staff', 'wage', 'UPDATE'))::int;
