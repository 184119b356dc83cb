-- The UPDATE gives the column of the key no value.
-- no hazard: duplicates_fail
CREATE TABLE books (id integer PRIMARY KEY, title varchar(9));
INSERT INTO books VALUES (1, 'a');
-- file
ALTER TABLE books ADD isbn integer;
ALTER TABLE books ADD stars integer;
UPDATE books SET stars = 1;
CREATE UNIQUE INDEX by_isbn ON books (isbn);
-- both releases
INSERT INTO books (id, title) VALUES (2, 'b');
