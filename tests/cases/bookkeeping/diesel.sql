CREATE TABLE __diesel_schema_migrations (version varchar(50) PRIMARY KEY);
-- file 1.5_dotted/up.sql

-- file 2026-11-22-193000_fax/up.sql
ALTER TABLE person DROP COLUMN fax;
-- one row
SELECT 1 FROM __diesel_schema_migrations WHERE version = '20261122193000' AND EXISTS (SELECT 1 FROM __diesel_schema_migrations WHERE version = '1.5')
