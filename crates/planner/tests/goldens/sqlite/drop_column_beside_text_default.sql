CREATE TABLE tasks (id INTEGER PRIMARY KEY, kind TEXT DEFAULT "Big One", size TEXT DEFAULT Small, span TEXT DEFAULT 'a - b', low INTEGER DEFAULT -1, fax TEXT NOT NULL, CHECK (kind <> "None"));
INSERT INTO tasks (id, fax) VALUES (1, 'f');
-- change
-- lockstep: backfill fax = ''
ALTER TABLE tasks DROP COLUMN fax;
