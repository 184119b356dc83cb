-- The new column's default hides that the UPDATE has missed a row.
CREATE TABLE blogs (id int PRIMARY KEY, is_public boolean NOT NULL);
INSERT INTO blogs VALUES (1, false);
CREATE TABLE posts (id int PRIMARY KEY, blog_id int);
INSERT INTO posts VALUES (1, 1);
-- file
ALTER TABLE posts ADD visibility varchar(9) NOT NULL DEFAULT 'public';
UPDATE blogs b JOIN posts p ON b.id = p.blog_id SET p.visibility = 'private' WHERE NOT b.is_public;
ALTER TABLE blogs DROP is_public;
-- both releases
INSERT INTO posts (id, blog_id) VALUES (2, 1);
-- waits for
UPDATE posts SET visibility = 'private' WHERE id = 2;
