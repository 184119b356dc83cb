-- A NULL from the old release would block the finish.
-- hazard: required_later
CREATE TABLE items (id integer PRIMARY KEY, price integer);
-- file
CREATE TABLE new_items (id integer PRIMARY KEY, price integer NOT NULL);
INSERT INTO new_items SELECT id, price FROM items;
DROP TABLE items;
ALTER TABLE new_items RENAME TO items;
