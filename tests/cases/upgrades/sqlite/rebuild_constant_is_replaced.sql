-- A constant that an UPDATE replaces is no default: the old release's second row would be a duplicate.
CREATE TABLE books (id integer PRIMARY KEY);
-- file
CREATE TABLE books_2 (id integer PRIMARY KEY, mark text NOT NULL);
INSERT INTO books_2 (id, mark) SELECT id, '' FROM books;
DROP TABLE books;
ALTER TABLE books_2 RENAME TO books;
UPDATE books SET mark = hex(id);
CREATE UNIQUE INDEX by_mark ON books (mark);
-- both releases
INSERT INTO books (id) VALUES (1), (2);
UPDATE books SET mark = hex(id);
