-- A WITH clause computes the values of a new column.
-- hazard: late_rows_follow
-- no hazard: irreversible
CREATE TABLE posts (id integer PRIMARY KEY);
CREATE TABLE likes (id integer PRIMARY KEY, post integer);
INSERT INTO posts VALUES (1), (2);
INSERT INTO likes VALUES (1, 1), (2, 1);
-- file
ALTER TABLE posts ADD score integer NOT NULL DEFAULT 0;
WITH totals AS (SELECT post, count(*) AS n FROM likes GROUP BY post) UPDATE posts SET score = n FROM totals WHERE post = id;
-- both releases
INSERT INTO posts (id) VALUES (3);
-- nowhere
SELECT 1 WHERE (SELECT group_concat(score) FROM posts) IS NOT '2,0,0';
