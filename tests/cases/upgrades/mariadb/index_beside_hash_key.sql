-- The unique key is too long for an index, so the server keeps a hash in a hidden column. It changes such a table only by a copy.
-- only: mariadb
CREATE TABLE link (id int PRIMARY KEY, site int, url varchar(1000), owner int, UNIQUE KEY address (site, url)) DEFAULT CHARSET=utf8mb4;
INSERT INTO link VALUES (1, 1, '/a', 1), (2, 1, '/b', 2);
-- file
CREATE INDEX by_owner ON link (owner);
-- both releases
INSERT INTO link (id, site, url) VALUES (3, 1, '/c');
