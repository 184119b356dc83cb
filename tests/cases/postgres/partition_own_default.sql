-- A default that only one partition has would go with the old column.
-- ignored: public.events_1
-- blocked: default value for column amount
CREATE TABLE events (id int PRIMARY KEY, amount int NOT NULL DEFAULT 0 CHECK (amount >= 0)) PARTITION BY RANGE (id);
CREATE TABLE events_1 PARTITION OF events FOR VALUES FROM (0) TO (10);
ALTER TABLE events_1 ALTER COLUMN amount SET DEFAULT 5;
-- change
ALTER TABLE events ALTER COLUMN amount TYPE bigint;
