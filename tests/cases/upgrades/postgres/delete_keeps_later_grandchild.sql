-- A cascade would take a row of the new release along, so the DELETE waits. Its parents stay with it.
-- hazard: rows_deleted_late
-- advice: its cascades reach public.prices, public.orders
-- remedy: keep such rows
CREATE TABLE plans (id int PRIMARY KEY);
CREATE TABLE prices (id int PRIMARY KEY, plan_id int, FOREIGN KEY (plan_id) REFERENCES plans (id) ON DELETE CASCADE);
CREATE TABLE orders (id int PRIMARY KEY, price_id int, FOREIGN KEY (price_id) REFERENCES prices (id) ON DELETE CASCADE);
INSERT INTO plans VALUES (1), (2), (3);
INSERT INTO prices VALUES (1, 1), (2, 2), (3, 3);
INSERT INTO orders VALUES (1, 1), (3, 3);
-- file
DELETE FROM plans WHERE id < 3;
-- both releases
INSERT INTO orders VALUES (2, 2);
-- nowhere
SELECT count(*) FROM orders HAVING count(*) <> 2 OR sum(id) <> 5;
SELECT id FROM plans WHERE id = 1;
