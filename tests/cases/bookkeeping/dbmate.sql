CREATE TABLE schema_migrations (version varchar(128) PRIMARY KEY);
INSERT INTO schema_migrations VALUES ('001');
-- file 002-mail.sql
-- migrate:up
ALTER TABLE person ADD COLUMN mail varchar(80);
-- one row
SELECT 1 FROM schema_migrations WHERE version = '002'
