CREATE TABLE readings (id integer PRIMARY KEY, amount integer) PARTITION BY RANGE (id);
CREATE TABLE readings_1 PARTITION OF readings FOR VALUES FROM (0) TO (99);
CREATE UNIQUE INDEX readings_1_amount ON readings_1 (amount);
INSERT INTO readings VALUES (1, 1);
-- change
ALTER TABLE readings ALTER COLUMN amount TYPE bigint;
