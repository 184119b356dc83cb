-- Both names show the same rowids.
-- hazard: can act as an UPDATE
CREATE TABLE t (k TEXT PRIMARY KEY, place INTEGER);
CREATE TABLE child (k TEXT REFERENCES t ON DELETE CASCADE);
INSERT INTO t (rowid, k) VALUES (5, 'z'), (9, 'b');
-- change
ALTER TABLE t RENAME TO u;
-- meanwhile
INSERT INTO u (k) VALUES ('c');
REPLACE INTO u (k) VALUES ('z');
UPDATE u SET place = rowid;
-- nowhere
SELECT k FROM u WHERE place IS NOT rowid;
