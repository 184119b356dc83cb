-- The copy of the check would reject 19.99 as 1999 cents.
-- refused: check items_price_check depends on the old values
CREATE TABLE items (id int PRIMARY KEY, price numeric(10, 2) CHECK (price <= 1000));
-- change
-- lockstep: as cents using (price * 100)::bigint back (cents / 100.0)
ALTER TABLE items ALTER COLUMN price TYPE bigint;
