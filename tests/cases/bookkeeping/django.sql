CREATE TABLE django_migrations (app varchar(255), name varchar(255), applied timestamp NULL);
INSERT INTO django_migrations VALUES ('blog', '0002_fax', NULL);
-- file 1_fax.sql
ALTER TABLE person DROP COLUMN fax;
INSERT INTO django_migrations (app, name, applied) VALUES ('shop', '0002_fax', CURRENT_TIMESTAMP);
-- one row
SELECT 1 FROM django_migrations WHERE app = 'shop'
