-- A late reply is counted, also where the new release has counted on from a value that lacks it.
-- late rows: repeat
CREATE TABLE post (id int NOT NULL PRIMARY KEY);
CREATE TABLE reply (id int NOT NULL PRIMARY KEY, post_id int NOT NULL);
CREATE INDEX reply_post ON reply (post_id);
INSERT INTO post VALUES (1), (2);
INSERT INTO reply VALUES (1, 1), (2, 2);
-- file
ALTER TABLE post ADD COLUMN replies int NOT NULL DEFAULT 0;
UPDATE post SET replies = (SELECT count(*) FROM reply WHERE reply.post_id = post.id);
-- both releases
INSERT INTO post (id, replies) VALUES (3, 1);
INSERT INTO reply VALUES (3, 1), (4, 1), (5, 3), (6, 3), (7, 2);
UPDATE post SET replies = replies + 1 WHERE id = 1;
-- nowhere
SELECT * FROM post WHERE replies <> (SELECT count(*) FROM reply WHERE reply.post_id = post.id);
