-- The title is unique throughout, and no step waits for an index that it drops itself.
-- no hazard: duplicates_fail
-- no hazard: goes_with_old_table
CREATE TABLE books (id integer PRIMARY KEY, title varchar(9));
INSERT INTO books VALUES (1, 'a');
CREATE UNIQUE INDEX by_title ON books (title);
-- file
CREATE TABLE books_2 (id integer PRIMARY KEY, title varchar(9) UNIQUE);
INSERT INTO books_2 (id, title) SELECT id, title FROM books;
DROP TABLE books;
ALTER TABLE books_2 RENAME TO books;
DROP INDEX IF EXISTS by_title;
-- both releases
INSERT INTO books (id, title) VALUES (2, 'b');
