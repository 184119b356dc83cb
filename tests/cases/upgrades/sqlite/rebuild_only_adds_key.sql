-- The new release's upserts need the key before the rebuild, which follows the deployment.
-- hazard: duplicates_fail
CREATE TABLE tags (id integer PRIMARY KEY, name text);
INSERT INTO tags VALUES (1, 'a');
-- file
SELECT 1;
-- file
CREATE TABLE tags_2 (id integer PRIMARY KEY, name text, UNIQUE (name));
INSERT INTO tags_2 SELECT * FROM tags;
DROP TABLE tags;
ALTER TABLE tags_2 RENAME TO tags;
-- both releases
INSERT INTO tags (id, name) VALUES (2, 'a') ON CONFLICT (name) DO NOTHING;
