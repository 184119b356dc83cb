-- MariaDB copies the table for this, although it shows both types as `longtext`.
CREATE TABLE prices (id INT PRIMARY KEY, data JSON) DEFAULT CHARSET=utf8mb4;
INSERT INTO prices VALUES (1, '{"a": 1}'), (2, NULL);
-- change
ALTER TABLE prices MODIFY data LONGTEXT COLLATE utf8mb4_bin;
-- meanwhile
UPDATE prices SET data = '[2]' WHERE id = 2;
-- nowhere
SELECT 1 FROM prices WHERE id = 1 AND NOT data <=> '{"a": 1}';
SELECT 1 FROM prices WHERE id = 2 AND NOT data <=> '[2]';
