-- A foreign key changes the column behind the triggers, so the other column needs the same key from its first value on.

CREATE TABLE shops (id int PRIMARY KEY, code varchar(5) NOT NULL, UNIQUE KEY shops_code (code));
CREATE TABLE orders (id int PRIMARY KEY, shop varchar(5), seen int NOT NULL DEFAULT 0,
  CONSTRAINT orders_shop FOREIGN KEY (shop) REFERENCES shops (code) ON UPDATE CASCADE ON DELETE SET NULL);
INSERT INTO shops SELECT seq, seq * 100 FROM seq_1_to_20;
INSERT INTO orders (id, shop) SELECT id, code FROM shops;

-- change
ALTER TABLE orders RENAME COLUMN shop TO shop_code;

-- always
UPDATE shops SET code = code + 1;
DELETE FROM shops ORDER BY id LIMIT 1;
UPDATE orders SET seen = seen + 1;

-- nowhere
SELECT * FROM orders WHERE NOT (shop_code <=> (SELECT code FROM shops WHERE shops.id = orders.id));

-- back
SELECT * FROM orders WHERE NOT (shop <=> (SELECT code FROM shops WHERE shops.id = orders.id));
