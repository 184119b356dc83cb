-- Grants, comment and the statistics target of the column stay.

-- administrator: CREATE ROLE reporter;
CREATE TABLE staff (id int PRIMARY KEY, name text, wage int);
COMMENT ON COLUMN staff.wage IS 'per month';
ALTER TABLE staff ALTER COLUMN wage SET STATISTICS 500;
GRANT SELECT (id, wage) ON staff TO reporter;
GRANT UPDATE (wage) ON staff TO reporter;
INSERT INTO staff VALUES (1, 'a', 10), (2, 'b', 20);

-- change
ALTER TABLE staff ALTER COLUMN wage TYPE bigint;

-- nowhere
SELECT 1 WHERE NOT has_column_privilege('reporter', 'staff', 'wage', 'UPDATE') OR has_column_privilege('reporter', 'staff', 'name', 'SELECT');
SELECT 1 FROM pg_attribute WHERE attrelid = 'staff'::regclass AND attname = 'wage' AND attstattarget <> 500;
SELECT 1 WHERE (SELECT col_description('staff'::regclass, attnum) FROM pg_attribute WHERE attrelid = 'staff'::regclass AND attname = 'wage') IS DISTINCT FROM 'per month';
