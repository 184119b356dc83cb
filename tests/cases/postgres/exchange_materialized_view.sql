-- A materialized view that is dropped and created again is never missing or empty, and keeps its owner.

CREATE TABLE items (id int PRIMARY KEY, size int);
INSERT INTO items VALUES (1, 2);
CREATE MATERIALIZED VIEW sizes AS SELECT id FROM items;
CREATE UNIQUE INDEX sizes_id ON sizes (id);
CREATE VIEW counted AS SELECT count(*) AS number FROM sizes;

-- change
DROP MATERIALIZED VIEW sizes CASCADE;
CREATE MATERIALIZED VIEW sizes AS SELECT id, size FROM items WITH NO DATA;
CREATE UNIQUE INDEX sizes_id ON sizes (id);
CREATE VIEW counted AS SELECT count(*) AS number FROM sizes;
REFRESH MATERIALIZED VIEW sizes;

-- always
SELECT 1 / number FROM counted;
-- owner: REFRESH MATERIALIZED VIEW CONCURRENTLY sizes;

-- nowhere
SELECT relname FROM pg_class WHERE relname = 'sizes' AND relowner <> 'shop_owner'::regrole;

-- back
SELECT relname FROM pg_class WHERE relname IN ('sizes', 'counted') AND relowner <> 'shop_owner'::regrole;
