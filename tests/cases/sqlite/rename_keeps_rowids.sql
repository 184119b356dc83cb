-- A full-text index refers to rows by their rowid.
CREATE TABLE notes (id text PRIMARY KEY, place int, body text);
INSERT INTO notes (rowid, id, place) VALUES (1, 'z', 1), (5, 'a', 5);
-- change
ALTER TABLE notes RENAME COLUMN body TO content;
-- always
UPDATE notes SET place = place + (rowid <> place) * 100 WHERE id = 'z';
-- nowhere
SELECT id FROM notes WHERE rowid <> place;
-- back
SELECT id FROM notes WHERE rowid <> place;
