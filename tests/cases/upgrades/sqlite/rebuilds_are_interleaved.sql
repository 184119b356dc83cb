-- Two rebuilds are written side by side, with their indexes in between and at the end. A key on a new column binds no old release.
-- no hazard: duplicates_fail
-- no hazard: goes_with_old_table
CREATE TABLE teams (id integer PRIMARY KEY, name text);
CREATE UNIQUE INDEX teams_name ON teams (name);
CREATE TABLE users (id integer PRIMARY KEY, team integer);
CREATE INDEX users_team ON users (team);
INSERT INTO teams VALUES (1, 'a');
INSERT INTO users VALUES (1, 1);
-- file
CREATE TABLE teams_2 (id integer PRIMARY KEY, motto text, name text);
CREATE TABLE users_2 (id integer PRIMARY KEY, mail text, team integer);
DROP INDEX IF EXISTS users_team;
CREATE INDEX users_team ON users_2 (team);
CREATE UNIQUE INDEX users_mail ON users_2 (mail);
INSERT INTO teams_2 (id, name, motto) SELECT id, name, "none" FROM teams;
INSERT INTO users_2 (id, team) SELECT id, team FROM users;
DROP TABLE teams;
DROP TABLE users;
ALTER TABLE teams_2 RENAME TO teams;
ALTER TABLE users_2 RENAME TO users;
CREATE UNIQUE INDEX teams_name ON teams (name);
-- both releases
INSERT INTO teams (id, name) VALUES (2, 'a') ON CONFLICT (name) DO NOTHING;
INSERT INTO users (id, mail) VALUES (2, 'm');
-- nowhere
SELECT 1 WHERE (SELECT group_concat(motto) FROM teams) IS NOT 'none';
