-- The new values would point at other rows.
-- refused: foreign key items_price_fkey depends on the old values
CREATE TABLE prices (price int PRIMARY KEY);
CREATE TABLE items (id int PRIMARY KEY, price int REFERENCES prices);
-- change
-- lockstep: as cents using (price * 100)::bigint back (cents / 100.0)
ALTER TABLE items ALTER COLUMN price TYPE bigint;
