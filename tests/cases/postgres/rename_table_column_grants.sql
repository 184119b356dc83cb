-- The view under the old name of a table gets its column grants, and no others.

-- administrator: CREATE ROLE clerk;
CREATE TABLE staff (id int PRIMARY KEY, name text, wage int);
GRANT SELECT (id, name) ON staff TO clerk;

-- change
ALTER TABLE staff RENAME TO people;

-- meanwhile
SELECT 1 / (has_column_privilege('clerk', 'staff', 'name', 'SELECT') AND NOT has_column_privilege('clerk', 'staff', 'wage', 'SELECT'))::int;
