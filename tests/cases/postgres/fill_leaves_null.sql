-- A row that the running release left without a value is reported before NOT NULL.
-- blocked later: every row has a value in public.orders.area

CREATE TABLE orders (id int PRIMARY KEY, zip text);

-- change
-- lockstep: backfill area = zip::integer / 1000
ALTER TABLE orders ADD COLUMN area integer NOT NULL;

-- meanwhile
INSERT INTO orders (id, zip) VALUES (1, 'SW1A 1AA');
