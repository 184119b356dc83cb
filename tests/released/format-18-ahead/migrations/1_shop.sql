ALTER TABLE users DROP COLUMN fax;
INSERT INTO schema_migrations (version) VALUES ('1');
