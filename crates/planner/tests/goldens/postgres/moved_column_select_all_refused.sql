CREATE TABLE parts (id bigint PRIMARY KEY, width integer, height integer);
CREATE TABLE archive (id bigint PRIMARY KEY, width bigint, height integer);
-- change
ALTER TABLE parts ALTER COLUMN width TYPE bigint;
INSERT INTO archive SELECT * FROM parts;
