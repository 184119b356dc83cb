-- Drizzle writes the table before each column of a check, and of a partial index.
CREATE TABLE posts (id integer PRIMARY KEY, title text NOT NULL, state text NOT NULL, CONSTRAINT known CHECK ("posts"."state" IN ('a', 'b')));
CREATE UNIQUE INDEX titles ON posts (title) WHERE "posts"."state" = 'a';
CREATE TABLE likes (id integer PRIMARY KEY, post int REFERENCES posts (id));
INSERT INTO posts VALUES (1, 'x', 'a');
-- file
CREATE TABLE __new_posts (id integer PRIMARY KEY, title text NOT NULL, state text NOT NULL, CONSTRAINT known CHECK ("__new_posts"."state" IN ('a', 'b', 'c')));
INSERT INTO __new_posts (id, title, state) SELECT id, title, state FROM posts;
DROP TABLE posts;
ALTER TABLE __new_posts RENAME TO posts;
CREATE UNIQUE INDEX titles ON posts (title) WHERE "posts"."state" = 'a';
-- both releases
INSERT INTO posts (id, title, state) VALUES (2, 'y', 'a');
INSERT INTO posts VALUES (3, 'x', 'c');
-- nowhere
SELECT 1 WHERE (SELECT group_concat(id) FROM posts) IS NOT '1,2,3';
