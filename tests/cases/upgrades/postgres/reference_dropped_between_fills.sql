-- The drop of the foreign key does not keep the two UPDATEs apart.
CREATE TABLE image (id int PRIMARY KEY, path text NOT NULL);
CREATE TABLE shop (id int PRIMARY KEY, image_id int REFERENCES image (id));
INSERT INTO image VALUES (1, 'a.png');
INSERT INTO shop VALUES (1, 1), (2, NULL);
-- file
ALTER TABLE shop ADD logo text;
UPDATE shop SET logo = image.path FROM image WHERE image.id = shop.image_id;
ALTER TABLE shop DROP image_id;
UPDATE shop SET logo = '' WHERE logo IS NULL;
ALTER TABLE shop ALTER logo SET NOT NULL;
-- old release
INSERT INTO shop (id, image_id) VALUES (3, 1), (4, NULL);
-- nowhere
SELECT * FROM shop WHERE logo IS NULL;
