-- What goes with an earlier statement of the file is no unknown object, and neither is an ignored index of another column.
-- ignored: public.users.try_*
-- one way
CREATE TABLE users (id int PRIMARY KEY, a int, b int, c int, twice int GENERATED ALWAYS AS (b * 2) STORED, other int);
CREATE INDEX by_all ON users (a, b, c);
CREATE INDEX try_other ON users (other);
CREATE STATISTICS of_both ON a, b FROM users;
CREATE TABLE events (id int, day int) PARTITION BY LIST (day);
CREATE INDEX by_day ON events (day);
CREATE TABLE events_1 PARTITION OF events FOR VALUES IN (1);
CREATE TABLE events_2 PARTITION OF events FOR VALUES IN (2);
CREATE INDEX own_of_2 ON events_2 (id);
CREATE VIEW all_events AS SELECT id FROM events;
-- change
ALTER TABLE users DROP COLUMN a, DROP COLUMN twice, DROP COLUMN b;
ALTER TABLE users ALTER COLUMN c TYPE bigint;
DROP VIEW all_events;
DROP TABLE events_2, events;
-- nowhere
SELECT 1 WHERE to_regclass('try_other') IS NULL OR to_regclass('by_all') IS NOT NULL;
