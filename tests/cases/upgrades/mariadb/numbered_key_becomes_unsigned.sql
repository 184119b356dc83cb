-- hazard: violations_fail
CREATE TABLE item (id int NOT NULL AUTO_INCREMENT PRIMARY KEY, name varchar(20));
INSERT INTO item (name) VALUES ('a'), ('b');
-- file
ALTER TABLE item MODIFY id bigint unsigned NOT NULL AUTO_INCREMENT;
-- both releases
INSERT INTO item (name) VALUES ('c');
-- nowhere
SELECT 1 FROM item HAVING count(*) <> 3;
