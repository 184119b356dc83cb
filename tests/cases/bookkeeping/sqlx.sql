CREATE TABLE _sqlx_migrations (version bigint PRIMARY KEY, description text, success boolean, checksum BYTES, execution_time bigint);
INSERT INTO _sqlx_migrations VALUES (0, 'first', TRUE, 'x', 5);
-- file 1_fax.sql
ALTER TABLE person DROP COLUMN fax;
-- file 2_add_mail.up.sql
ALTER TABLE person ADD COLUMN mail varchar(80);
-- file 3.sql

-- file 4_skipped_too.SQL

-- one row
SELECT 1 FROM _sqlx_migrations WHERE version = 2 AND description = 'add mail' AND length(checksum) = 48 AND (SELECT max(version) FROM _sqlx_migrations) = 2
