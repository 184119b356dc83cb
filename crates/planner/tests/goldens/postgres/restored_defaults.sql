CREATE TABLE prices (id bigint PRIMARY KEY, amount int, total int, currency char(12) DEFAULT 'USD');
INSERT INTO prices VALUES (1, 2, 3, 'EUR');
-- change
ALTER TABLE prices RENAME COLUMN currency TO unit;
ALTER TABLE prices ALTER COLUMN total TYPE bigint, ALTER COLUMN total SET DEFAULT -5;
