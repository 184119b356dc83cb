-- The flag moves into a table, and so does a late row that has its default.
-- late rows: repeat
CREATE TABLE posts (id integer PRIMARY KEY, is_public boolean NOT NULL DEFAULT false);
INSERT INTO posts VALUES (1, true), (2, false);
-- file
CREATE TABLE hidden_posts (post_id integer PRIMARY KEY);
INSERT INTO hidden_posts SELECT id FROM posts WHERE NOT is_public;
ALTER TABLE posts DROP COLUMN is_public;
-- both releases
INSERT INTO posts (id) VALUES (3);
-- nowhere
VALUES (2), (3) EXCEPT SELECT post_id FROM hidden_posts;
