-- A bracket in a column's name does not make a key an expression.
CREATE TABLE items (id int PRIMARY KEY, "price, (net)" int);
CREATE INDEX items_price ON items ("price, (net)");
-- change
-- lockstep: as cents using ("price, (net)" * 100)::bigint back (cents / 100)
ALTER TABLE items ALTER COLUMN "price, (net)" TYPE bigint;
