CREATE TABLE schema_migrations (version bigint PRIMARY KEY, dirty boolean);
INSERT INTO schema_migrations VALUES (1, FALSE);
-- file 001_applied.up.sql

-- file 005_mail.up.sql
ALTER TABLE person ADD COLUMN mail varchar(80);
-- file 009_fax.up.sql
ALTER TABLE person DROP COLUMN fax;
-- one row
SELECT 1 FROM schema_migrations WHERE version = 9 AND (SELECT count(*) FROM schema_migrations) = 1
