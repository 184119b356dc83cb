CREATE TABLE tags (id INTEGER PRIMARY KEY, label TEXT, uses smallint unsigned NOT NULL CHECK ("uses" >= 0));
INSERT INTO tags VALUES (1, 'a', 2);
-- change
ALTER TABLE tags DROP COLUMN uses;
