-- Between ENABLE and the policy, clients would see no row and could write none.
CREATE TABLE documents (id serial PRIMARY KEY, tenant int NOT NULL);
-- change
ALTER TABLE documents ENABLE ROW LEVEL SECURITY;
CREATE INDEX documents_tenant ON documents (tenant);
DROP POLICY IF EXISTS own ON documents;
CREATE POLICY own ON documents USING (tenant = 1);
-- always
INSERT INTO documents (tenant) VALUES (1);
