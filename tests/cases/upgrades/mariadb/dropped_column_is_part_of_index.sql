-- The index keeps its other columns.
CREATE TABLE events (id int PRIMARY KEY, zone int, kind int, day int, KEY by_day (kind, zone, day));
INSERT INTO events VALUES (1, 1, 1, 1);
-- file
ALTER TABLE events DROP zone;
ALTER TABLE events DROP kind;
-- both releases
INSERT INTO events VALUES (2, 1, 1, 1);
