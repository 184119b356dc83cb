-- A role with rights on only some columns goes on reading and writing them under the old name of a table.

CREATE TABLE staff (id int PRIMARY KEY, name text, wage int);
REVOKE ALL ON staff FROM shop_app;
GRANT SELECT (id, name), INSERT (id, name), UPDATE (name), DELETE ON staff TO shop_app;

-- change
ALTER TABLE staff RENAME TO people;

-- meanwhile
INSERT INTO staff (id, name) VALUES (1, 'Ann') RETURNING id;
UPDATE staff SET name = 'Bob' WHERE id = 1;
SELECT 1 / count(name) FROM staff;
DELETE FROM staff WHERE id = 1;
SELECT 1 / (NOT has_column_privilege('staff', 'wage', 'SELECT'))::int;
