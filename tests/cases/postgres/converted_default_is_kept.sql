-- The default of 4.99 would become 5 cents.
-- blocked: the default of public.items.price is converted
CREATE TABLE items (id int PRIMARY KEY, price numeric(10, 2) NOT NULL DEFAULT 4.99);
INSERT INTO items VALUES (1, 1.25);
-- change
-- lockstep: as cents using (price * 100)::bigint back (cents / 100.0)
ALTER TABLE items ALTER COLUMN price TYPE bigint;
