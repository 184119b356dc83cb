-- The UPDATE leaves rows that do not store the new column. The trigger must neither crash the server on those, nor damage their default.
-- hazard: follows_update
CREATE TABLE item (id int PRIMARY KEY, kind int NOT NULL, cents int);
INSERT INTO item VALUES (1, 1, 100), (2, 2, 200), (3, 2, 300), (4, 2, 400), (5, 2, 500), (6, 2, 600);
-- file
ALTER TABLE item ADD price numeric NOT NULL DEFAULT 1.5;
UPDATE item SET price = cents / 100 WHERE kind = 1;
ALTER TABLE item DROP cents;
-- both releases
UPDATE item SET cents = cents + 1 WHERE id IN (2, 3, 4);
UPDATE item SET kind = 1, cents = 900 WHERE id = 5;
UPDATE item SET kind = 2, cents = 700 WHERE id = 1;
-- nowhere
SELECT 1 WHERE (SELECT string_agg(price::text, ' ' ORDER BY id) FROM item) IS DISTINCT FROM '1.5 1.5 1.5 1.5 9 1.5';
