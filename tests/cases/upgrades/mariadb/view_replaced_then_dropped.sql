-- The old release keeps a view that one file replaces and the next drops.
CREATE TABLE books (id integer PRIMARY KEY, title text);
CREATE VIEW titles AS SELECT title FROM books;
-- file
DROP VIEW titles;
CREATE VIEW titles AS SELECT title, id FROM books;
-- file
DROP VIEW titles;
-- both releases
INSERT INTO books SELECT 1, max(title) FROM titles;
