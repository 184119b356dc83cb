-- A trigger fills the old release's rows, so the DELETE finds only those that the plain file would.
-- writes before: delete from
CREATE TABLE books (id integer PRIMARY KEY, title varchar(9));
INSERT INTO books VALUES (1, 'a');
INSERT INTO books VALUES (3, NULL);
-- file
ALTER TABLE books ADD mark text;
UPDATE books SET mark = upper(title);
DELETE FROM books WHERE mark IS NULL;
ALTER TABLE books ALTER mark SET NOT NULL;
-- both releases
INSERT INTO books (id, title) VALUES (2, 'b');
-- nowhere
SELECT FROM books HAVING string_agg(mark, '' ORDER BY id) IS DISTINCT FROM 'AB';
