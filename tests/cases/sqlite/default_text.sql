-- The default stays `Big One`.
-- one way

CREATE TABLE tasks (id INTEGER PRIMARY KEY, kind TEXT DEFAULT "Big One", fax TEXT NOT NULL);
INSERT INTO tasks (id, fax) VALUES (1, 'f');

-- change
-- lockstep: backfill fax = ''
ALTER TABLE tasks DROP COLUMN fax;

-- afterwards
INSERT INTO tasks (id) VALUES (2);

-- nowhere
SELECT 1 WHERE (SELECT group_concat(kind) FROM tasks) IS NOT 'Big One,Big One';
