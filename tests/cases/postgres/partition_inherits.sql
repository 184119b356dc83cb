-- What partitions inherit does not block a new type.
CREATE TABLE events (id int PRIMARY KEY, amount int NOT NULL DEFAULT 0 CHECK (amount >= 0)) PARTITION BY RANGE (id);
CREATE TABLE events_1 PARTITION OF events FOR VALUES FROM (0) TO (10);
INSERT INTO events VALUES (1, 1);
-- change
ALTER TABLE events ALTER COLUMN amount TYPE bigint;
