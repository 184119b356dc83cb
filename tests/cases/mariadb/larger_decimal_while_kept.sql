-- After the swap, the old column does not limit a decimal.
-- one way
CREATE TABLE prices (id int PRIMARY KEY, amount decimal(5, 2));
-- change
ALTER TABLE prices MODIFY amount decimal(12, 2);
-- kept
INSERT INTO prices (id, amount) VALUES (1, 1000000), (2, -1000), (3, 999.99);
