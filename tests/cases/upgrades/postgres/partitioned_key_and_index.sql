-- The key of a partitioned table gets wider, and an indexed column another name.
CREATE TABLE event (id int, day date, size int, PRIMARY KEY (id, day)) PARTITION BY RANGE (day);
CREATE TABLE event_2020 PARTITION OF event FOR VALUES FROM ('2020-01-01') TO ('2021-01-01');
CREATE TABLE event_2021 PARTITION OF event FOR VALUES FROM ('2021-01-01') TO ('2022-01-01');
CREATE INDEX event_size ON event (size);
INSERT INTO event VALUES (1, '2020-05-01', 10), (2, '2021-05-01', 20);
-- file
ALTER TABLE event ALTER COLUMN id TYPE bigint;
ALTER TABLE event RENAME COLUMN size TO bytes;
-- both releases
INSERT INTO event (id, day, size) VALUES (3, '2020-06-01', 30);
INSERT INTO event (id, day, bytes) VALUES (4, '2021-06-01', 40);
UPDATE event SET day = '2021-07-01' WHERE id = 1;
-- nowhere
SELECT 1 WHERE (SELECT string_agg(id || ':' || bytes, ' ' ORDER BY id) FROM event) IS DISTINCT FROM '1:10 2:20 3:30 4:40';
