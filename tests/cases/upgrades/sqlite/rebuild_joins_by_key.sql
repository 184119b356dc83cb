-- A rebuild takes a new column from a parent. Its inner join leaves out a row.
-- hazard: rows_deleted_early
-- hazard: null_until_refilled
-- no hazard: required_later
CREATE TABLE shops (id integer PRIMARY KEY, currency text NOT NULL);
CREATE TABLE orders (id text NOT NULL PRIMARY KEY, shop integer);
INSERT INTO shops VALUES (1, 'EUR'), (2, 'CHF');
INSERT INTO orders VALUES ('a', 1), ('b', NULL);
-- file
CREATE TABLE orders_2 (id text NOT NULL PRIMARY KEY, currency text NOT NULL, shop integer);
INSERT INTO orders_2 (id, shop, currency) SELECT o.id, shop, "currency" FROM orders AS o JOIN shops s ON s.id = o.shop;
DROP TABLE orders;
ALTER TABLE orders_2 RENAME TO orders;
-- both releases
INSERT INTO orders (id, shop) VALUES ('c', 2);
INSERT INTO orders (id, shop, currency) VALUES ('d', 2, 'usd');
-- nowhere
SELECT 1 WHERE (SELECT group_concat(id || currency) FROM orders) IS NOT 'aEUR,cCHF,dusd';
