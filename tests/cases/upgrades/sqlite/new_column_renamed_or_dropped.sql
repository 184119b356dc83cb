-- A column is added under its last name, or not at all.
-- steps: 1
CREATE TABLE books (id integer PRIMARY KEY);
-- file
ALTER TABLE books ADD COLUMN stars integer DEFAULT 3;
ALTER TABLE books ADD COLUMN shelf integer;
-- file
ALTER TABLE books RENAME COLUMN stars TO rating;
ALTER TABLE books DROP COLUMN shelf;
-- both releases
INSERT INTO books (id, rating) VALUES (1, 5);
