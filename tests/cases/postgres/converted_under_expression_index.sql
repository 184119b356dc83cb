-- The column is found among other arguments, too.
-- refused: index items_any depends on the old values
CREATE TABLE items (id int PRIMARY KEY, offer int, price int);
CREATE UNIQUE INDEX items_any ON items (coalesce(offer, price, 0));
-- change
-- lockstep: as cents using (price * 100)::bigint back (cents / 100)
ALTER TABLE items ALTER COLUMN price TYPE bigint;
