-- The drop of a copied column waits for a later write, also if the files rename it first.
CREATE TABLE notes (id integer PRIMARY KEY, body text, tag text);
INSERT INTO notes VALUES (1, 'a', 'x');
-- file
CREATE TABLE tags (id integer PRIMARY KEY, name text);
INSERT INTO tags (id, name) SELECT id, tag FROM notes;
ALTER TABLE notes RENAME COLUMN body TO text;
ALTER TABLE notes RENAME COLUMN tag TO label;
ALTER TABLE notes DROP COLUMN label;
-- both releases
UPDATE notes SET tag = 'y';
-- waits for
UPDATE notes SET tag = 'x';
-- nowhere
SELECT found FROM (SELECT group_concat(text) AS found FROM (SELECT * FROM notes ORDER BY 1)) WHERE found IS NOT 'a';
