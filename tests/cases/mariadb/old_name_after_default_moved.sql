-- An INSERT by the old name keeps its value once the new column has the default.
CREATE TABLE items (id int PRIMARY KEY, amount int NOT NULL DEFAULT 3);
-- change
ALTER TABLE items RENAME COLUMN amount TO quantity;
-- kept
INSERT INTO items (id, amount) VALUES (42, 42);
INSERT INTO items (id, quantity) VALUES (7, 7);
INSERT INTO items (id) VALUES (3);
-- nowhere
SELECT id FROM items WHERE quantity <> id;
