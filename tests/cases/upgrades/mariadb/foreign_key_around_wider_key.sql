-- No column can be replaced under the key, but it stays while both releases run.
CREATE TABLE site (id int NOT NULL AUTO_INCREMENT PRIMARY KEY);
CREATE TABLE visit (id int PRIMARY KEY, site_id int NOT NULL, KEY by_site (site_id),
  CONSTRAINT of_site FOREIGN KEY (site_id) REFERENCES site (id) ON DELETE CASCADE);
INSERT INTO site VALUES (1), (2);
INSERT INTO visit VALUES (1, 1), (2, 2);
-- file
ALTER TABLE visit DROP FOREIGN KEY of_site;
ALTER TABLE site MODIFY id bigint NOT NULL AUTO_INCREMENT;
ALTER TABLE visit MODIFY site_id bigint NOT NULL;
ALTER TABLE visit ADD CONSTRAINT of_site FOREIGN KEY (site_id) REFERENCES site (id) ON DELETE CASCADE;
ALTER TABLE visit ADD COLUMN page varchar(20);
-- both releases
DELETE FROM site WHERE id = 2;
-- nowhere
SELECT * FROM visit WHERE site_id = 2;
