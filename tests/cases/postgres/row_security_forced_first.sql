-- FORCE does not switch row security on, so a rollback has to switch it off.
CREATE TABLE items (id int PRIMARY KEY);
-- change
ALTER TABLE items FORCE ROW LEVEL SECURITY;
ALTER TABLE items ENABLE ROW LEVEL SECURITY;
-- back
SELECT 1 FROM pg_class WHERE relname = 'items' AND (relrowsecurity OR relforcerowsecurity);
