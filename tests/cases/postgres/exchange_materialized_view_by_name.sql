-- One that was filled under another name takes the place of the old one in one step.

CREATE TABLE items (id int PRIMARY KEY, size int);
INSERT INTO items VALUES (1, 2);
CREATE MATERIALIZED VIEW sizes AS SELECT id FROM items;

-- change
CREATE MATERIALIZED VIEW new_sizes AS SELECT id, size FROM items;
CREATE UNIQUE INDEX sizes_id ON new_sizes (id);
ALTER MATERIALIZED VIEW new_sizes OWNER TO shop_owner;
DROP MATERIALIZED VIEW sizes;
ALTER MATERIALIZED VIEW new_sizes RENAME TO sizes;

-- always
SELECT 1 / count(*) FROM sizes;
-- owner: REFRESH MATERIALIZED VIEW sizes;
