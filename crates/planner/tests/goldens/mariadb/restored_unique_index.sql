CREATE TABLE parts (id int PRIMARY KEY, code int, UNIQUE KEY by_code (code));
INSERT INTO parts VALUES (1, 1);
-- change
ALTER TABLE parts DROP INDEX by_code, ADD INDEX by_code (code);
