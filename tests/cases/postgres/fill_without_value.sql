-- The running release's writes succeed where the backfill's expression gives NULL or an error.
-- hazard: Cover these values with COALESCE or CASE

CREATE TABLE orders (id int PRIMARY KEY, zip text);
INSERT INTO orders VALUES (1, '12345'), (2, '54321');

-- change
-- lockstep: backfill area = zip::integer / 1000
ALTER TABLE orders ADD COLUMN area integer NOT NULL;

-- meanwhile
INSERT INTO orders (id, zip) VALUES (3, NULL), (4, 'SW1A 1AA');
UPDATE orders SET zip = 'SW1A 1AA' WHERE id = 1;
UPDATE orders SET zip = NULL WHERE id = 2;
UPDATE orders SET zip = '7000' WHERE id > 2;

-- nowhere
SELECT * FROM orders WHERE area <> CASE id WHEN 1 THEN 12 WHEN 2 THEN 54 ELSE 7 END;
