-- No statement drops it.
CREATE TABLE item (id integer PRIMARY KEY, kind text);
INSERT INTO item VALUES (1, 'a'), (2, 'a'), (3, 'b');
-- file
ALTER TABLE item ADD peers int;
CREATE TEMP TABLE totals AS SELECT kind, count(*) AS total FROM item GROUP BY kind;
UPDATE item SET peers = (SELECT total FROM totals WHERE totals.kind = item.kind);
-- file
CREATE INDEX item_by_peers ON item (peers);
