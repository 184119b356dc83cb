-- A rollback drops the column, so the UPDATE needs no revert.
-- no hazard: irreversible
CREATE TABLE shops (id int PRIMARY KEY, currency char(3));
CREATE TABLE orders (id int PRIMARY KEY, shop int);
INSERT INTO shops VALUES (1, 'EUR');
INSERT INTO orders VALUES (1, 1);
-- file
ALTER TABLE orders ADD paid_in char(3);
UPDATE orders o JOIN shops s ON s.id = o.shop SET o.paid_in = s.currency;
