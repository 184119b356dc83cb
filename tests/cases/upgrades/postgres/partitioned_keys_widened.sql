-- The columns of a foreign key and of a unique constraint get wider in a partitioned table.
CREATE TABLE person (id int PRIMARY KEY, code int UNIQUE);
CREATE TABLE event (id int, day date, person_id int REFERENCES person ON DELETE CASCADE, ticket int, PRIMARY KEY (id, day), UNIQUE (ticket, day)) PARTITION BY RANGE (day);
CREATE TABLE event_2020 PARTITION OF event FOR VALUES FROM ('2020-01-01') TO ('2021-01-01');
CREATE TABLE event_2021 PARTITION OF event FOR VALUES FROM ('2021-01-01') TO ('2022-01-01');
INSERT INTO person VALUES (1, 1), (2, 2);
INSERT INTO event VALUES (1, '2020-05-01', 1, 10), (2, '2021-05-01', 2, 20);
-- file
ALTER TABLE event ALTER COLUMN person_id TYPE bigint;
ALTER TABLE event ALTER COLUMN ticket TYPE bigint;
-- both releases
INSERT INTO event (id, day, person_id, ticket) VALUES (3, '2020-06-01', 2, 30);
DELETE FROM person WHERE id = 1;
-- nowhere
SELECT 1 WHERE (SELECT string_agg(ticket::text, ' ' ORDER BY id) FROM event) IS DISTINCT FROM '20 30';
