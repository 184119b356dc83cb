-- A rollback does not empty a partition that both the file and clients have filled.
-- no way back: public.events_2
CREATE TABLE events (id int PRIMARY KEY, amount int NOT NULL DEFAULT 0 CHECK (amount >= 0)) PARTITION BY RANGE (id);
CREATE TABLE events_1 PARTITION OF events FOR VALUES FROM (0) TO (10);
-- change
CREATE TABLE events_2 PARTITION OF events FOR VALUES FROM (10) TO (20);
INSERT INTO events_2 VALUES (10, 1);
-- afterwards
INSERT INTO events VALUES (11, 1) ON CONFLICT DO NOTHING;
