-- A table is renamed whose name stands in its check and its index.
CREATE TABLE posts (id integer PRIMARY KEY, title text NOT NULL, state text NOT NULL, CONSTRAINT known CHECK ("posts"."state" IN ('a', 'b')));
CREATE UNIQUE INDEX titles ON posts (title) WHERE "posts"."state" = 'a';
INSERT INTO posts VALUES (1, 'x', 'a');
-- file
ALTER TABLE posts RENAME TO articles;
-- both releases
INSERT INTO posts (id, title, state) VALUES (2, 'y', 'a');
INSERT INTO articles VALUES (3, 'x', 'b');
-- nowhere
SELECT 1 WHERE (SELECT group_concat(id) FROM articles) IS NOT '1,2,3';
