-- A NULL moves into a table. The drop waits for a late row that has it.
-- remedy: keep the rest as they are
CREATE TABLE posts (id integer PRIMARY KEY, published_at text);
INSERT INTO posts VALUES (1, '2020-01-01'), (2, NULL);
-- file
CREATE TABLE drafts (post_id integer PRIMARY KEY);
INSERT INTO drafts SELECT id FROM posts WHERE published_at IS NULL;
ALTER TABLE posts DROP COLUMN published_at;
-- both releases
INSERT INTO posts (id) VALUES (3);
-- waits for
INSERT INTO drafts VALUES (3);
