-- A rollback leaves row security on where it was on before the change.
CREATE TABLE notes (id int PRIMARY KEY);
ALTER TABLE notes ENABLE ROW LEVEL SECURITY;
ALTER TABLE notes FORCE ROW LEVEL SECURITY;

-- change
ALTER TABLE notes ENABLE ROW LEVEL SECURITY;
ALTER TABLE notes FORCE ROW LEVEL SECURITY;

-- back
SELECT 1 FROM pg_class WHERE oid = 'notes'::regclass AND NOT (relrowsecurity AND relforcerowsecurity);
