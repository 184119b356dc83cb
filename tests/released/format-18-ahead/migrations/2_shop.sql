ALTER TABLE notes RENAME COLUMN title TO heading;
INSERT INTO schema_migrations (version) VALUES ('2');
