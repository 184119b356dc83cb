CREATE TABLE orders (id int PRIMARY KEY, amount numeric);
INSERT INTO orders VALUES (1, 2.5);
-- change
-- lockstep: as cents using (amount * 100)::bigint back (cents / 100.0)
ALTER TABLE orders ALTER COLUMN amount TYPE bigint USING (amount * 1000)::bigint;
