-- The numbers are given once, so the old release's later rows have none.
-- hazard: required_later
-- no hazard: null_until_refilled
CREATE TABLE books (id integer PRIMARY KEY);
-- file
ALTER TABLE books ADD place int;
UPDATE books JOIN (SELECT id, row_number() OVER (ORDER BY id) AS n FROM books) ranked ON ranked.id = books.id SET books.place = ranked.n;
ALTER TABLE books MODIFY place int NOT NULL;
