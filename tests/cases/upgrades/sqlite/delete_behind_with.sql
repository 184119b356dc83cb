-- A DELETE behind WITH is named like any other.
-- hazard: rows_deleted_early
CREATE TABLE tags (id integer PRIMARY KEY, name text);
INSERT INTO tags VALUES (1, 'a'), (2, 'a'), (3, 'b');
-- file
WITH kept AS (SELECT min(id) AS id FROM tags GROUP BY name) DELETE FROM tags WHERE id NOT IN kept;
CREATE UNIQUE INDEX tags_name ON tags (name);
