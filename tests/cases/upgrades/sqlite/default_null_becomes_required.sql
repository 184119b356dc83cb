-- DEFAULT NULL gives the old release's rows no value, so the finish waits for them.
-- hazard: required_later
CREATE TABLE users (id integer PRIMARY KEY);
-- file
ALTER TABLE users ADD COLUMN name text DEFAULT NULL;
-- file
CREATE TABLE new_users (id integer PRIMARY KEY, name text NOT NULL);
INSERT INTO new_users (id, name) SELECT id, name FROM users;
DROP TABLE users;
ALTER TABLE new_users RENAME TO users;
