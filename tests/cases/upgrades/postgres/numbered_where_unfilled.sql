-- A window function may read the new column that it fills.
CREATE TABLE cards (id int PRIMARY KEY);
INSERT INTO cards VALUES (10), (20), (30);
-- file
ALTER TABLE cards ADD position int;
UPDATE cards c SET position = r.n FROM (SELECT id, row_number() OVER (ORDER BY id) AS n FROM cards) r WHERE r.id = c.id AND c.position IS NULL;
