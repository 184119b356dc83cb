-- The new release never reads NULL in a required column that a rebuild gives one constant.
-- no hazard: old_rows_keep_default
-- no hazard: null_until_refilled
CREATE TABLE books (id integer PRIMARY KEY, title varchar(9));
INSERT INTO books VALUES (1, 'a');
-- file
CREATE TABLE books_2 (id integer PRIMARY KEY, title varchar(9), state text NOT NULL);
INSERT INTO books_2 (id, title, state) SELECT id, title, 'old' FROM books;
DROP TABLE books;
ALTER TABLE books_2 RENAME TO books;
-- both releases
INSERT INTO books (id, title) VALUES (2, 'b');
UPDATE books SET title = state;
-- nowhere
SELECT 1 FROM books WHERE title IS NOT 'old';
