-- The foreign key of a hidden column deletes no rows, and its other constraints reject no writes.
-- one way
CREATE TABLE sellers (id int PRIMARY KEY);
CREATE TABLE orders (id int PRIMARY KEY, seller int DEFAULT 1 REFERENCES sellers ON DELETE CASCADE, a int, b int, UNIQUE (seller, a), CHECK (a >= seller));
CREATE UNIQUE INDEX orders_b ON orders (seller, b);
INSERT INTO sellers VALUES (1);
INSERT INTO orders VALUES (1, 1, 1, 1);
-- change
ALTER TABLE orders DROP COLUMN seller;
-- kept
DELETE FROM sellers;
INSERT INTO orders (id, a, b) VALUES (2, 1, 1), (3, 0, 3);
-- nowhere
SELECT count(*) FROM orders HAVING count(*) <> 3;
