-- The agent keeps the file in WAL mode anyway.
-- hazard: already_set
CREATE TABLE users (id integer PRIMARY KEY);
-- file
PRAGMA journal_mode = 'WAL';
-- file
ALTER TABLE users ADD url text;
