-- A rollback restores a FORCE that had no effect yet.
CREATE TABLE items (id int PRIMARY KEY);
ALTER TABLE items FORCE ROW LEVEL SECURITY;
-- change
ALTER TABLE items NO FORCE ROW LEVEL SECURITY;
-- back
SELECT 1 FROM pg_class WHERE relname = 'items' AND (relrowsecurity OR NOT relforcerowsecurity);
