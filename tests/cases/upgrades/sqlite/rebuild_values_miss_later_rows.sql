-- The plan names the values that the old release's later rows do not get.
-- hazard: old_rows_keep_default
-- hazard: null_until_refilled
CREATE TABLE books (id integer PRIMARY KEY, title varchar(9));
INSERT INTO books VALUES (1, 'a');
-- file
CREATE TABLE books_2 (id integer PRIMARY KEY, title varchar(9), state text NOT NULL DEFAULT 'new', mark text NOT NULL);
INSERT INTO books_2 (id, title, state, mark) SELECT id, title, 'old', hex(1) FROM books;
DROP TABLE books;
ALTER TABLE books_2 RENAME TO books;
-- both releases
INSERT INTO books (id, title) VALUES (2, 'b');
