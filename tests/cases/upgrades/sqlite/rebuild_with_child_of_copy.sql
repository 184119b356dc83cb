-- A new table refers to the copy, and gets a column that the rebuild drops.
CREATE TABLE books (id integer PRIMARY KEY, shelf text);
INSERT INTO books VALUES (1, 'a');
-- file
CREATE TABLE books_2 (id integer PRIMARY KEY, stars integer);
INSERT INTO books_2 (id) SELECT id FROM books;
CREATE TABLE places (book integer PRIMARY KEY REFERENCES books_2 (id) ON DELETE CASCADE, shelf text);
INSERT INTO places SELECT id, shelf FROM books WHERE shelf IS NOT NULL;
DROP TABLE books;
ALTER TABLE books_2 RENAME TO books;
-- both releases
INSERT INTO books (id, stars) VALUES (2, 5);
-- nowhere
SELECT 1 WHERE (SELECT group_concat(shelf) FROM places) IS NOT 'a';
