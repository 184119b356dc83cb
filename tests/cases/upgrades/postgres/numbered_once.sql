-- A window function sees all rows once, although rows are deleted while the numbers are written.
-- writes before: update public.cards
-- hazard: old_rows_keep_default
CREATE TABLE cards (id int PRIMARY KEY);
INSERT INTO cards SELECT generate_series(10, 60, 10);
-- file
ALTER TABLE cards ADD position int;
UPDATE cards SET position = r.n FROM (SELECT id, row_number() OVER (ORDER BY id) AS n FROM cards) r WHERE r.id = cards.id;
-- both releases
DELETE FROM cards WHERE id = 20;
INSERT INTO cards (id) VALUES (35);
-- nowhere
SELECT id FROM cards WHERE position IS DISTINCT FROM nullif(id, 35) / 10;
