-- No release knows the defaults that two new columns have for a while.
CREATE TABLE books (id integer PRIMARY KEY);
-- file
CREATE TABLE books_2 (id integer PRIMARY KEY, state text NOT NULL);
INSERT INTO books_2 (id, state) SELECT id, 'old' FROM books;
DROP TABLE books;
ALTER TABLE books_2 RENAME TO books;
ALTER TABLE books ADD stars integer DEFAULT 1;
-- file
CREATE TABLE books_2 (id integer PRIMARY KEY, state text, stars integer);
INSERT INTO books_2 (id, state, stars) SELECT id, state, stars FROM books;
DROP TABLE books;
ALTER TABLE books_2 RENAME TO books;
-- both releases
INSERT INTO books (id) VALUES (1);
-- nowhere
SELECT 1 FROM books WHERE coalesce(state, stars) IS NOT NULL;
