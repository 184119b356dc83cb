-- INSERT OR REPLACE under one name would replace the row that has the default under the other.
-- refused: is in a unique key and has a default
CREATE TABLE items (id integer PRIMARY KEY, list int, place int DEFAULT 0, UNIQUE (list, place));
-- change
ALTER TABLE items RENAME COLUMN place TO position;
