-- As Prisma writes it. The primary keys come back unchanged, so the foreign keys can stay too.
-- no hazard: absent_meanwhile
-- no hazard: key_gap
CREATE TABLE icon (id int CONSTRAINT icon_pkey PRIMARY KEY);
CREATE TABLE feed_icon (feed_id int, icon_id int, CONSTRAINT feed_icon_pkey PRIMARY KEY (feed_id, icon_id),
  CONSTRAINT of_icon FOREIGN KEY (icon_id) REFERENCES icon (id) ON DELETE CASCADE);
INSERT INTO icon VALUES (1), (2);
INSERT INTO feed_icon VALUES (1, 1), (1, 2);
-- file
ALTER TABLE feed_icon DROP CONSTRAINT of_icon;
ALTER TABLE feed_icon DROP CONSTRAINT feed_icon_pkey, ALTER COLUMN feed_id SET DATA TYPE bigint, ALTER COLUMN icon_id SET DATA TYPE bigint,
  ADD CONSTRAINT feed_icon_pkey PRIMARY KEY (feed_id, icon_id);
ALTER TABLE icon DROP CONSTRAINT icon_pkey, ALTER COLUMN id SET DATA TYPE bigint, ADD CONSTRAINT icon_pkey PRIMARY KEY (id);
ALTER TABLE feed_icon ADD CONSTRAINT of_icon FOREIGN KEY (icon_id) REFERENCES icon (id) ON DELETE CASCADE ON UPDATE CASCADE;
-- both releases
DELETE FROM icon WHERE id = 2;
-- nowhere
SELECT * FROM feed_icon WHERE icon_id = 2;
