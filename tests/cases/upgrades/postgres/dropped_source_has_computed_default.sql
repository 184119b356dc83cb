-- A computed default does not show which release writes. Nothing follows the source, so its drop waits for the old release's row.
-- no hazard: follows_update
-- hazard: writes_after_copy_lost
CREATE TABLE post (id int PRIMARY KEY, token float8 NOT NULL DEFAULT random());
INSERT INTO post VALUES (1, 0.5);
-- file
ALTER TABLE post ADD secret float8 NOT NULL DEFAULT 0;
UPDATE post SET secret = token;
ALTER TABLE post DROP token;
-- both releases
INSERT INTO post (id) VALUES (2);
-- waits for
DELETE FROM post WHERE id = 2;
