-- A column without a type keeps numbers, which the old one would turn into text.
-- gap: types_differ
CREATE TABLE books (id integer PRIMARY KEY, mark text);
-- file
CREATE TABLE books_2 (id integer PRIMARY KEY, mark);
INSERT INTO books_2 (id, mark) SELECT id, mark FROM books;
DROP TABLE books;
ALTER TABLE books_2 RENAME TO books;
