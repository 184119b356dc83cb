-- The same where the column keeps its name.
-- blocked: the default of public.items.price is converted
CREATE TABLE items (id int PRIMARY KEY, price numeric(10, 2) NOT NULL DEFAULT 4.99);
INSERT INTO items VALUES (1, 1.25);
-- change
-- lockstep: as price using (price * 100)::bigint back (price / 100.0)
ALTER TABLE items ALTER COLUMN price TYPE bigint;
