-- The old release relies on a default: its rows do not get NULL.
CREATE TABLE items (id int PRIMARY KEY, quantity int DEFAULT 1);
-- change
ALTER TABLE items MODIFY quantity int;
-- old release
INSERT INTO items (id) VALUES (1);
-- nowhere
SELECT id FROM items WHERE quantity IS NULL;
