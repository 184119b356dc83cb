-- A view that got another column goes back although other views read it, and these stay what they were.

CREATE TABLE items (id int PRIMARY KEY, size int);
INSERT INTO items VALUES (1, 2);
CREATE VIEW base AS SELECT id, size, size > 0 AS shown FROM items;
CREATE VIEW shown AS SELECT id FROM base;
CREATE VIEW odd WITH (security_barrier) AS SELECT id FROM shown WHERE id % 2 = 1;
CREATE VIEW joined AS SELECT id FROM shown JOIN odd USING (id);
CREATE MATERIALIZED VIEW stored WITH (fillfactor = 70) AS SELECT id FROM joined;
CREATE UNIQUE INDEX stored_id ON stored (id);
ALTER MATERIALIZED VIEW stored CLUSTER ON stored_id;
REVOKE DELETE ON odd FROM shop_app;

-- change
CREATE OR REPLACE VIEW shown AS SELECT id, size FROM base;

-- back
SELECT relname FROM pg_class WHERE relname IN ('shown', 'odd', 'joined', 'stored') AND relowner <> 'shop_owner'::regrole;
SELECT 1 WHERE has_table_privilege('shop_app', 'odd', 'DELETE') OR NOT has_table_privilege('shop_app', 'odd', 'SELECT');
SELECT 1 FROM pg_class WHERE relname = 'stored' AND reloptions IS DISTINCT FROM '{fillfactor=70}';
SELECT 1 FROM pg_index WHERE indexrelid = 'stored_id'::regclass AND NOT indisclustered;
