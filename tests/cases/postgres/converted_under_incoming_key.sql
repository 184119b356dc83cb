-- Other rows point at the old values.
-- refused: foreign key items_price_fkey depends on the old values
CREATE TABLE prices (id int PRIMARY KEY, price int UNIQUE);
CREATE TABLE items (id int PRIMARY KEY, price int REFERENCES prices (price));
-- change
-- lockstep: as cents using (price * 100)::bigint back (cents / 100)
ALTER TABLE prices ALTER COLUMN price TYPE bigint;
