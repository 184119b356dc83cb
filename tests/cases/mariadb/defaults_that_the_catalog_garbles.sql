-- The server's catalog prints these defaults as '?' and '?\0?'.
CREATE TABLE items (id int PRIMARY KEY, mood varchar(9) DEFAULT '😀', mark varbinary(9) NOT NULL DEFAULT x'ff00fe') CHARSET utf8mb4;
INSERT INTO items (id) VALUES (1);
-- change
ALTER TABLE items RENAME COLUMN mood TO mood2;
ALTER TABLE items RENAME COLUMN mark TO mark2;
-- afterwards
INSERT INTO items (id) VALUES (2);
-- nowhere
SELECT 1 FROM items HAVING count(DISTINCT hex(mood2), mark2) <> 1;
