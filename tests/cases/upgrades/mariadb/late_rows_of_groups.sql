-- A new group gets its row, a changed one its sum, and one that has not changed keeps what the new release wrote.
-- late rows: repeat
-- late rows: repeat
CREATE TABLE sale (id int NOT NULL PRIMARY KEY, region varchar(20) COLLATE utf8mb4_unicode_ci NOT NULL, cents int NOT NULL);
INSERT INTO sale VALUES (1, 'north', 1), (2, 'north', 20), (3, 'south', 300);
-- file
CREATE TABLE area (id int NOT NULL AUTO_INCREMENT PRIMARY KEY, name varchar(20) NOT NULL UNIQUE);
INSERT INTO area (name) SELECT DISTINCT region FROM sale ORDER BY region;
CREATE TABLE total (region varchar(20) NOT NULL PRIMARY KEY, cents bigint NOT NULL, is_timed int);
INSERT INTO total (region, cents, is_timed) SELECT region, sum(cents), CASE WHEN CURRENT_TIMESTAMP IS NULL THEN 0 ELSE 1 END FROM sale GROUP BY region;
-- both releases
INSERT INTO sale VALUES (4, 'north', 4000), (5, 'west', 50000), (6, 'west', 600000);
UPDATE total SET cents = 7 WHERE region = 'south';
-- nowhere
SELECT 1 FROM total WHERE cents <> CASE region WHEN 'north' THEN 4021 WHEN 'south' THEN 7 ELSE 650000 END;
SELECT 1 FROM sale WHERE CAST(region AS BINARY) NOT IN (SELECT name FROM area JOIN total ON total.region = name);
