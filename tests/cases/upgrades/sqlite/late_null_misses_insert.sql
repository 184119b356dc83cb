-- A NULL moves into a table, and so does that of a late row.
-- late rows: repeat
CREATE TABLE posts (id integer PRIMARY KEY, published_at text);
INSERT INTO posts VALUES (1, '2020-01-01'), (2, NULL);
-- file
CREATE TABLE drafts (post_id integer PRIMARY KEY);
INSERT INTO drafts SELECT id FROM posts WHERE published_at IS NULL;
ALTER TABLE posts DROP COLUMN published_at;
-- both releases
INSERT INTO posts (id) VALUES (3);
-- nowhere
VALUES (2), (3) EXCEPT SELECT post_id FROM drafts;
