-- Where the rights of a new table have to wait behind the drop of a column, the plan says so.
-- hazard: the object from line 1 is usable long before
-- one way

CREATE TABLE docs (id int PRIMARY KEY, body text);

-- change
CREATE TABLE notes (id int PRIMARY KEY, body text);
ALTER TABLE docs DROP COLUMN body;
ALTER TABLE docs ADD COLUMN body int UNIQUE;
ALTER TABLE notes ADD FOREIGN KEY (id) REFERENCES docs (body);
REVOKE ALL ON notes FROM shop_app;
