-- A rollback restores the keys of a partitioned table.
CREATE TABLE person (id int PRIMARY KEY, code int UNIQUE);
CREATE TABLE event (id int, day date, person_id int REFERENCES person ON DELETE CASCADE, ticket int, PRIMARY KEY (id, day), UNIQUE (ticket, day)) PARTITION BY RANGE (day);
CREATE TABLE event_2020 PARTITION OF event FOR VALUES FROM ('2020-01-01') TO ('2021-01-01');
CREATE TABLE event_2021 PARTITION OF event FOR VALUES FROM ('2021-01-01') TO ('2022-01-01');
INSERT INTO person VALUES (1, 1), (2, 2);
INSERT INTO event VALUES (1, '2020-05-01', 1, 10), (2, '2021-05-01', 2, 20);
-- file
ALTER TABLE event DROP CONSTRAINT event_person_id_fkey;
ALTER TABLE event DROP CONSTRAINT event_ticket_day_key;
