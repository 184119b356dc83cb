-- Rows without a price cost the same before, during and after the change.
-- hazard: gets NULL, and the change waits
CREATE TABLE items (id int PRIMARY KEY, price numeric(10, 2) NOT NULL DEFAULT 4.99);
INSERT INTO items VALUES (1, 1.25);
-- change
-- lockstep: as cents using (price * 100)::bigint back (cents / 100.0)
ALTER TABLE items ALTER COLUMN price TYPE bigint, ALTER COLUMN price SET DEFAULT 499;
-- meanwhile
INSERT INTO items (id) VALUES (2);
INSERT INTO items (id, cents) VALUES (3, 5);
-- afterwards
INSERT INTO items (id) VALUES (4);
-- nowhere
SELECT id FROM items WHERE (id, cents) NOT IN ((1, 125), (2, 499), (3, 5), (4, 499));
