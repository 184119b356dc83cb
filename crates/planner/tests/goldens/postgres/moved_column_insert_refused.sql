CREATE TABLE parts (id bigint PRIMARY KEY, width integer, height integer);
-- change
ALTER TABLE parts ALTER COLUMN width TYPE bigint;
INSERT INTO parts VALUES (2, 10, 20);
