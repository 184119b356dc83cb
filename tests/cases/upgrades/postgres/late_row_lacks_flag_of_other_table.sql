-- The new column's default hides that the UPDATE has missed a row.
CREATE TABLE blogs (id int PRIMARY KEY, is_public boolean NOT NULL);
INSERT INTO blogs VALUES (1, false);
CREATE TABLE posts (id int PRIMARY KEY, blog_id int);
INSERT INTO posts VALUES (1, 1);
-- file
ALTER TABLE posts ADD visibility text NOT NULL DEFAULT 'public';
UPDATE posts SET visibility = 'private' FROM blogs WHERE blogs.id = blog_id AND NOT is_public;
ALTER TABLE blogs DROP is_public;
-- both releases
INSERT INTO posts (id, blog_id) VALUES (2, 1);
-- waits for
UPDATE posts SET visibility = 'private' WHERE id = 2;
