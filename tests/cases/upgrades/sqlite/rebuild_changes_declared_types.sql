-- The old columns store the values of the new types unchanged.
-- hazard: declared_type_stays
CREATE TABLE books (id integer PRIMARY KEY, lent integer, cover text);
INSERT INTO books VALUES (1, 1, 'a');
-- file
CREATE TABLE books_2 (id integer PRIMARY KEY, lent boolean, cover blob, stars integer);
INSERT INTO books_2 (id, lent, cover) SELECT id, lent, cover FROM books;
DROP TABLE books;
ALTER TABLE books_2 RENAME TO books;
-- both releases
INSERT INTO books (id, lent, cover, stars) VALUES (2, true, x'00ff', 5);
-- nowhere
SELECT 1 WHERE (SELECT group_concat(quote(lent) || quote(cover)) FROM books) IS NOT '1''a'',1X''00FF''';
