-- The foreign key of a hidden table does not stop applications from deleting parents.
-- one way
CREATE TABLE sellers (id int PRIMARY KEY);
CREATE TABLE orders (id int PRIMARY KEY, seller int, FOREIGN KEY (seller) REFERENCES sellers (id));
INSERT INTO sellers VALUES (1);
INSERT INTO orders VALUES (1, 1);
-- change
DROP TABLE orders;
-- kept
DELETE FROM sellers;
