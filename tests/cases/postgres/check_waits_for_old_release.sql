-- 12 / 10 is 1 to an integer, and more to a decimal.
CREATE TABLE items (id int PRIMARY KEY, size int CHECK (size / 10 <= 1));
-- change
ALTER TABLE items ALTER size TYPE numeric;
-- old release
INSERT INTO items (id, size) VALUES (1, 12);
DELETE FROM items;
