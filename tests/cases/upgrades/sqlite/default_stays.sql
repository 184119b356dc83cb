-- A dropped default stays for the old release, so the new one gets it too.
-- hazard: default_stays
CREATE TABLE books (id integer PRIMARY KEY, shelf integer DEFAULT 7);
-- file
CREATE TABLE books_2 (id integer PRIMARY KEY, shelf integer);
INSERT INTO books_2 (id, shelf) SELECT id, shelf FROM books;
DROP TABLE books;
ALTER TABLE books_2 RENAME TO books;
-- both releases
INSERT INTO books (id) VALUES (1);
-- nowhere
SELECT 1 FROM books WHERE shelf IS NOT 7;
