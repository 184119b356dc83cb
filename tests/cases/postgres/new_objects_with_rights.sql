-- What a file creates has its rights and row security from the start, also where other statements wait for the old release.

CREATE TABLE items (id int PRIMARY KEY, size int);
CREATE VIEW outdated AS SELECT id FROM items;
CREATE TABLE notes (id int PRIMARY KEY);

-- change
CREATE TABLE secrets (id int PRIMARY KEY, item int REFERENCES items);
CREATE VIEW sizes AS SELECT size FROM items;
CREATE PROCEDURE wipe() LANGUAGE sql AS $$ DELETE FROM items $$;
DROP VIEW outdated;
REVOKE DELETE ON secrets, notes, sizes FROM shop_app;
REVOKE EXECUTE ON PROCEDURE wipe FROM PUBLIC;
ALTER TABLE secrets ENABLE ROW LEVEL SECURITY;

-- always
SELECT 1 / (NOT has_table_privilege(oid, 'DELETE'))::int FROM pg_class WHERE relname IN ('secrets', 'sizes');
SELECT 1 / relrowsecurity::int FROM pg_class WHERE relname = 'secrets';
SELECT 1 / (NOT has_function_privilege(oid, 'EXECUTE'))::int FROM pg_proc WHERE proname = 'wipe';

-- old release
SELECT 1 / has_table_privilege('notes', 'DELETE')::int;

-- nowhere
SELECT 1 WHERE has_table_privilege('shop_app', 'notes', 'DELETE');

-- back
SELECT 1 WHERE NOT has_table_privilege('shop_app', 'notes', 'DELETE');
