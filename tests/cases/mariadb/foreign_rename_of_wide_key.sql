-- Two keys that share a column would reject each other's cascades: refused, with what to do.
-- refused: writes orders.shop, and such writes fire no triggers

CREATE TABLE shops (region int, id int, PRIMARY KEY (region, id));
CREATE TABLE orders (id int PRIMARY KEY, region int, shop int,
  CONSTRAINT orders_shop FOREIGN KEY (region, shop) REFERENCES shops (region, id) ON UPDATE CASCADE);

-- change
ALTER TABLE orders RENAME COLUMN shop TO shop_id;
