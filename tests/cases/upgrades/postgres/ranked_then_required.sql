-- A second run would give a later row the number that the new release has taken.
-- hazard: null_stops_change
CREATE TABLE books (id integer PRIMARY KEY, title varchar(9));
INSERT INTO books VALUES (1, 'a');
-- file
ALTER TABLE books ADD place integer;
UPDATE books SET place = ranked.n FROM (SELECT books.*, row_number() OVER (ORDER BY id) AS n FROM books) ranked WHERE ranked.id = books.id;
ALTER TABLE books ALTER place SET NOT NULL;
-- both releases
INSERT INTO books (id, title) VALUES (2, 'b');
INSERT INTO books (id, place) SELECT 3, max(place) + 1 FROM books;
-- waits for
UPDATE books SET place = 3 WHERE id = 2;
-- nowhere
SELECT place FROM books GROUP BY place HAVING count(*) > 1;
