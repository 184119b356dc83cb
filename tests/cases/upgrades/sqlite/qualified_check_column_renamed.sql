-- A column is renamed that a check and an index qualify with its table. The view and the foreign key stay on that table.
CREATE TABLE posts (id integer PRIMARY KEY, title text NOT NULL, state text NOT NULL, CONSTRAINT known CHECK ("posts"."state" IN ('a', 'b')));
CREATE UNIQUE INDEX titles ON posts (title) WHERE "posts"."state" = 'a';
CREATE TABLE likes (id integer PRIMARY KEY, post int REFERENCES posts (id));
CREATE VIEW ids AS SELECT id FROM posts;
INSERT INTO posts VALUES (1, 'x', 'a');
-- file
ALTER TABLE posts RENAME COLUMN state TO stage;
-- both releases
INSERT INTO posts (id, title, state) VALUES (2, 'y', 'a');
INSERT INTO posts (id, title, stage) VALUES (3, 'x', 'b');
-- nowhere
SELECT 1 WHERE (SELECT group_concat(id) FROM ids) IS NOT '1,2,3';
