-- The foreign key of a hidden column would still delete rows.
-- hazard: orders_seller_fkey stays in force
-- one way
CREATE TABLE sellers (id int PRIMARY KEY);
CREATE TABLE orders (id int PRIMARY KEY, seller int REFERENCES sellers ON DELETE CASCADE);
-- change
ALTER TABLE orders DROP COLUMN seller;
