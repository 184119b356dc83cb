-- A view is dropped for a rebuild, which also moves a column into a new table.
CREATE TABLE notes (id integer PRIMARY KEY, body text, path text);
CREATE VIEW bodies AS SELECT id, body FROM notes;
INSERT INTO notes VALUES (1, 'a', 'p');
-- file
DROP VIEW bodies;
CREATE TABLE notes_2 (id integer PRIMARY KEY, body text, stars integer);
INSERT INTO notes_2 (id, body) SELECT id, body FROM notes;
CREATE TABLE paths (id integer PRIMARY KEY, path text);
INSERT INTO paths SELECT id, path FROM notes WHERE path IS NOT NULL;
DROP TABLE notes;
ALTER TABLE notes_2 RENAME TO notes;
CREATE VIEW bodies AS SELECT id, body, stars FROM notes;
-- both releases
INSERT INTO notes (id, body, stars) SELECT id + 1, body, stars FROM bodies;
-- nowhere
SELECT 1 WHERE (SELECT group_concat(path) FROM paths) IS NOT 'p';
