CREATE TABLE teams (id bigint PRIMARY KEY);
CREATE TABLE users (id bigint PRIMARY KEY, name text, team bigint REFERENCES teams (id) CHECK (team > 0), UNIQUE (team, id));
CREATE UNIQUE INDEX users_id_team ON users (id, team);
INSERT INTO teams (id) VALUES (1);
INSERT INTO users (id, name, team) VALUES (1, 'Ann', 1), (2, 'Bob', NULL);
-- change
ALTER TABLE users DROP COLUMN team;
