-- Each column gets the affinity of its expression, and the old release's late rows follow.
-- late rows: repeat
CREATE TABLE shop (id integer PRIMARY KEY, city varchar(30));
CREATE TABLE item (id integer PRIMARY KEY, shop_id int, price decimal(5,2), weight double, photo blob);
INSERT INTO shop VALUES (1, 'Oslo');
INSERT INTO item VALUES (1, 1, 2.5, 1, x'00');
-- file
CREATE TABLE offer AS
  SELECT i.*, shop.city AS place, price * 2 AS pair, CAST(weight AS text) AS label
  FROM item AS i LEFT JOIN shop ON shop.id = i.shop_id WHERE price > 0;
-- both releases
INSERT INTO item VALUES (2, 1, 3, 1, NULL);
-- nowhere
SELECT 1 FROM (SELECT count(*) AS total FROM offer) WHERE total <> 2;
