-- Clients with a lax `sql_mode` keep writing zero dates while their columns are renamed and retyped.
CREATE TABLE days (id int AUTO_INCREMENT PRIMARY KEY, began datetime, ended datetime);
SET sql_mode = '';
INSERT INTO days (began, ended) VALUES ('2024-01-02', '2024-01-03'), ('0000-00-00', '2024-00-00');
-- change
ALTER TABLE days RENAME COLUMN began TO started, MODIFY ended datetime(3);
-- meanwhile
SET sql_mode = '';
INSERT INTO days (began, ended) VALUES ('0000-00-00', '2024-00-00');
UPDATE days SET began = '0000-00-00', ended = '2024-00-00' WHERE id = 1;
-- nowhere
SELECT 1 FROM days WHERE NOT concat(started, ended) <=> '0000-00-00 00:00:002024-00-00 00:00:00.000';
