-- Two of the columns share an index, and one is required.
CREATE TABLE reading (id int PRIMARY KEY, sensor int NOT NULL, level int DEFAULT 1, unit varchar(10), UNIQUE KEY by_sensor (sensor, level)) DEFAULT CHARSET=utf8mb4;
INSERT INTO reading VALUES (1, 5, 2, 'm'), (2, 6, NULL, NULL);
-- file
ALTER TABLE reading MODIFY unit varchar(300), MODIFY level bigint DEFAULT 1;
-- file
ALTER TABLE reading MODIFY sensor bigint NOT NULL;
-- both releases
INSERT INTO reading (id, sensor) VALUES (3, 7);
UPDATE reading SET level = 3, unit = 'kg' WHERE id = 2;
-- nowhere
SELECT * FROM reading WHERE CONCAT_WS(' ', sensor, level, unit) NOT IN ('5 2 m', '6 3 kg', '7 1');
