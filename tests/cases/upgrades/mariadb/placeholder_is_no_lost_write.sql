-- The new release's row has a placeholder in the copied column. The drop does not wait for that row.
CREATE TABLE items (id int PRIMARY KEY, price int NOT NULL);
INSERT INTO items VALUES (1, 2);
-- file
ALTER TABLE items ADD cents int NOT NULL;
UPDATE items SET cents = price * 100;
ALTER TABLE items DROP price;
-- both releases
INSERT INTO items (id, cents) VALUES (2, 150);
-- nowhere
SELECT * FROM items WHERE cents NOT IN (150, 200);
