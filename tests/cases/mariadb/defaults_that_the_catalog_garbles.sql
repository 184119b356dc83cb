-- The server's catalog prints these defaults as '?', '?\0?' and 1.23457.
CREATE TABLE items (id int PRIMARY KEY, mood varchar(9) DEFAULT '😀', mark varbinary(9) NOT NULL DEFAULT x'ff00fe', share float DEFAULT 1.2345678) CHARSET utf8mb4;
INSERT INTO items (id) VALUES (1);
-- change
ALTER TABLE items RENAME COLUMN mood TO mood2;
ALTER TABLE items RENAME COLUMN mark TO mark2;
ALTER TABLE items RENAME COLUMN share TO share2;
-- afterwards
INSERT INTO items (id) VALUES (2);
-- nowhere
SELECT 1 FROM items HAVING count(DISTINCT hex(mood2), mark2, share2 + 0e0) <> 1;
