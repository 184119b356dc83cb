-- The old type would round the value, so the INSERT follows the swap.
CREATE TABLE t (id int PRIMARY KEY, price decimal(6,1));
-- file
ALTER TABLE t MODIFY price decimal(8,3);
INSERT INTO t (id, price) VALUES (2, 1.234);
