-- An index that only one partition has would go with the old column.
-- ignored: public.events_1
-- blocked: events_1_amount
CREATE TABLE events (id int PRIMARY KEY, amount int NOT NULL DEFAULT 0 CHECK (amount >= 0)) PARTITION BY RANGE (id);
CREATE TABLE events_1 PARTITION OF events FOR VALUES FROM (0) TO (10);
CREATE INDEX events_1_amount ON events_1 (amount);
-- change
ALTER TABLE events ALTER COLUMN amount TYPE bigint;
