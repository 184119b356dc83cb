-- A full-text index refers to rows by their rowid.
-- one way
CREATE TABLE t (k TEXT PRIMARY KEY, place INTEGER);
INSERT INTO t (rowid, k, place) VALUES (5, 'z', 5), (9, 'b', 9);
-- change
ALTER TABLE t ADD COLUMN made TEXT DEFAULT CURRENT_TIMESTAMP;
-- nowhere
SELECT k FROM t WHERE place <> rowid;
