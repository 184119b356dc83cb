-- Two columns become NOT NULL by a copy. The old release's later NULLs are replaced too.
CREATE TABLE items (id integer PRIMARY KEY, sku text, stock integer);
INSERT INTO items VALUES (1, NULL, 2), (2, 'b', NULL);
-- file
ALTER TABLE items ADD sku_2 text NOT NULL DEFAULT '-';
UPDATE items SET sku_2 = sku WHERE sku IS NOT NULL;
ALTER TABLE items DROP sku;
ALTER TABLE items RENAME sku_2 TO sku;
-- file
ALTER TABLE items RENAME stock TO stock_1;
ALTER TABLE items ADD stock integer NOT NULL DEFAULT 0;
UPDATE items SET stock = coalesce(stock_1, 7);
ALTER TABLE items DROP stock_1;
-- both releases
INSERT INTO items (id, sku, stock) VALUES (3, NULL, NULL);
-- nowhere
SELECT 1 WHERE (SELECT group_concat(sku || stock) FROM items) IS NOT '-2,b7,-7';
