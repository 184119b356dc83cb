-- The new column gets the statement's volatile default, not the old one.
CREATE TABLE items (id int PRIMARY KEY, price numeric(10, 2) NOT NULL DEFAULT 4.99);
INSERT INTO items VALUES (1, 1.25);
-- change
-- lockstep: as cents using (price * 100)::bigint back (cents / 100.0)
ALTER TABLE items ALTER COLUMN price TYPE bigint, ALTER COLUMN price SET DEFAULT 100 + random();
-- afterwards
INSERT INTO items (id) VALUES (2);
-- nowhere
SELECT id FROM items WHERE cents < 100;
