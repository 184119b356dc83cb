-- A default that the statement drops does not move to the new column.
-- hazard: stores the default
CREATE TABLE items (id int PRIMARY KEY, price numeric(10, 2) DEFAULT 4.99);
INSERT INTO items VALUES (1, 1.25);
-- change
-- lockstep: as cents using (price * 100)::bigint back (cents / 100.0)
ALTER TABLE items ALTER COLUMN price TYPE bigint, ALTER COLUMN price DROP DEFAULT;
-- afterwards
INSERT INTO items (id) VALUES (2);
-- nowhere
SELECT id FROM items WHERE id = 2 AND cents IS NOT NULL;
