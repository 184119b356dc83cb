-- A statement sees a new column without naming it, so the column is added although it is dropped again.
CREATE TABLE books (id integer PRIMARY KEY);
CREATE TABLE ratings (id integer PRIMARY KEY, rating integer);
INSERT INTO books VALUES (1);
-- file
ALTER TABLE books ADD COLUMN stars integer DEFAULT 3;
INSERT INTO ratings SELECT * FROM books;
-- file
ALTER TABLE books DROP COLUMN stars;
