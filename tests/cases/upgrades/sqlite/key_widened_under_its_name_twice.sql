-- Only the first and the last form of a unique index count.
-- hazard: unique_until_dropped
-- no hazard: unique_gap
CREATE TABLE tags (id integer PRIMARY KEY, name text NOT NULL, uses int NOT NULL DEFAULT 1);
CREATE UNIQUE INDEX tags_key ON tags (name);
INSERT INTO tags (id, name) VALUES (1, 'a');
-- file
DROP INDEX tags_key;
ALTER TABLE tags ADD space text NOT NULL DEFAULT 'main';
CREATE UNIQUE INDEX tags_key ON tags (name, space);
-- file
DROP INDEX tags_key;
CREATE UNIQUE INDEX tags_key ON tags (space, name);
-- both releases
INSERT INTO tags (name) VALUES ('a') ON CONFLICT (name) DO UPDATE SET uses = uses + 1;
INSERT INTO tags (name) VALUES ('a') ON CONFLICT (name, space) DO UPDATE SET uses = uses + 1;
-- nowhere
SELECT * FROM tags WHERE uses <> 3;
