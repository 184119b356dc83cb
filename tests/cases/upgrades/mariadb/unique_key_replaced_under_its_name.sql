-- The old key stays under a helper's name, for the old release's upserts.
-- hazard: unique_until_dropped
CREATE TABLE tags (id int PRIMARY KEY, space int NOT NULL DEFAULT 0, name varchar(20) NOT NULL, uses int, UNIQUE KEY by_name (name));
CREATE TABLE pins (id int PRIMARY KEY, space int NOT NULL DEFAULT 0, name varchar(20) NOT NULL, UNIQUE KEY by_name (name));
INSERT INTO tags VALUES (1, 0, 'a', 1);
-- file
DROP INDEX by_name ON tags;
ALTER TABLE pins DROP KEY `by_name`, ADD UNIQUE KEY by_name (space, name);
-- file
CREATE UNIQUE INDEX by_name ON tags (space, name);
-- both releases
INSERT INTO tags VALUES (2, 7, 'a', 1) ON DUPLICATE KEY UPDATE uses = uses + 1;
-- nowhere
SELECT * FROM tags WHERE id <> 1 OR uses <> 2;
