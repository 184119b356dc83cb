CREATE TABLE tags (id integer PRIMARY KEY, label text);
ALTER TABLE users ADD COLUMN nick text;
INSERT INTO schema_migrations (version) VALUES ('3');
