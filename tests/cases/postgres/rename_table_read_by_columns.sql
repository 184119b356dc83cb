-- The view under the old name of a table acts as its caller, who must be able to read all of its columns.
-- since: 15
-- blocked: shop_app may read only some columns

CREATE TABLE staff (id int PRIMARY KEY, name text, wage int);
REVOKE ALL ON staff FROM shop_app;
GRANT SELECT (id, name) ON staff TO shop_app;

-- change
ALTER TABLE staff RENAME TO people;
