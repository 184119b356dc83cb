-- Nobody writes to a table that the upgrade creates, so its rebuild misses no write.
-- no hazard: insert_misses_writes
CREATE TABLE users (id integer PRIMARY KEY);
-- file
CREATE TABLE tags (id integer PRIMARY KEY, name text);
-- file
CREATE TABLE new_tags (id integer PRIMARY KEY, name text NOT NULL);
INSERT INTO new_tags (id, name) SELECT id, name FROM tags;
DROP TABLE tags;
ALTER TABLE new_tags RENAME TO tags;
