-- The finish makes no copy while a row is an orphan: an UPDATE of that row would fail.
-- hazard: key_comes_late
-- no hazard: duplicates_fail
-- no hazard: definition_shared
CREATE TABLE teams (id integer PRIMARY KEY);
CREATE TABLE users (id integer PRIMARY KEY, team_id integer, name text UNIQUE);
INSERT INTO teams VALUES (1), (2);
INSERT INTO users VALUES (1, 1, 'a'), (2, 2, 'b');
-- file
CREATE TABLE new_users (id integer PRIMARY KEY, team_id integer REFERENCES teams, name text UNIQUE COLLATE BINARY);
INSERT INTO new_users SELECT id, team_id, name FROM users;
DROP TABLE users;
ALTER TABLE new_users RENAME TO users;
-- both releases
DELETE FROM teams WHERE id = 2;
-- waits for
PRAGMA foreign_keys = ON;
UPDATE users SET name = 'c' WHERE id = 2;
UPDATE users SET team_id = NULL WHERE id = 2;
-- nowhere
SELECT * FROM users WHERE id = 2 AND name <> 'c';
