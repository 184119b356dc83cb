-- A client that writes the value of the new default does not get the old default.
CREATE TABLE items (id serial PRIMARY KEY, amount int DEFAULT 3);
-- change
ALTER TABLE items ALTER amount TYPE bigint, ALTER amount SET DEFAULT 5;
-- always
INSERT INTO items (amount) VALUES (5);
-- nowhere
SELECT id FROM items WHERE amount IS DISTINCT FROM 5;
