-- The swap comes before the deployment, because the UPDATE needs the room.
-- hazard: widens_early
CREATE TABLE page (id int PRIMARY KEY, link varchar(10)) DEFAULT CHARSET=utf8mb4;
INSERT INTO page VALUES (1, '/about/us'), (2, NULL);
-- file
ALTER TABLE page MODIFY link varchar(300);
UPDATE page SET link = CONCAT('https://example.org', link) WHERE link LIKE '/%';
-- both releases
INSERT INTO page VALUES (3, 'https://example.org/a/long/link');
-- nowhere
SELECT * FROM page WHERE id = 1 AND link <> 'https://example.org/about/us';
