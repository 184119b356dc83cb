-- The copy of the index would guard other rows.
-- refused: index one depends on the old values
CREATE TABLE items (id int PRIMARY KEY, name text, price numeric(10, 2));
CREATE UNIQUE INDEX one ON items (name) WHERE price = 1;
-- change
-- lockstep: as cents using (price * 100)::bigint back (cents / 100.0)
ALTER TABLE items ALTER COLUMN price TYPE bigint;
