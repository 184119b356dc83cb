-- A write to the copy that reads the old table cannot follow the swap.
-- gap: name_still_in_use
CREATE TABLE notes (id integer PRIMARY KEY, body text NOT NULL);
CREATE TABLE drafts (id integer PRIMARY KEY);
INSERT INTO notes VALUES (1, 'a');
INSERT INTO drafts VALUES (1), (2);
-- file
CREATE TABLE next (id integer PRIMARY KEY, body text, size integer);
INSERT INTO next (id, body) SELECT id, body FROM notes;
INSERT INTO next (id) VALUES (5);
UPDATE next SET size = (SELECT count(*) FROM notes);
DROP TABLE notes;
ALTER TABLE next RENAME TO notes;
