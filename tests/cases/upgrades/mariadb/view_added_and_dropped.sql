-- The name of a view that no release knows is free at once.
CREATE TABLE books (id integer PRIMARY KEY, title text);
-- file
CREATE VIEW titles AS SELECT title FROM books;
-- file
DROP VIEW titles;
CREATE TABLE titles (id integer PRIMARY KEY);
-- both releases
INSERT INTO titles (id) VALUES (1);
