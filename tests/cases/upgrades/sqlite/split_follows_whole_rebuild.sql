-- The files cannot be split between the statements of a rebuild.
-- gap: name_still_in_use
-- advice: ship everything up to the rebuild that begins at line 1
CREATE TABLE notes (id integer PRIMARY KEY, body text, rank text);
INSERT INTO notes VALUES (1, 'a', 'first');
-- file
CREATE TABLE new_notes (id integer PRIMARY KEY, body text);
INSERT INTO new_notes SELECT id, body FROM notes;
DROP TABLE notes;
ALTER TABLE new_notes RENAME TO notes;
ALTER TABLE notes ADD rank integer;
