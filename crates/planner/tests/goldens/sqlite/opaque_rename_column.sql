CREATE TABLE users (id INTEGER PRIMARY KEY, name TEXT);
INSERT INTO users (id, name) VALUES (1, 'A');
-- change
CREATE TABLE teams (id INTEGER PRIMARY KEY, name TEXT);
-- lockstep: opaque
-- lockstep: revert ALTER TABLE teams RENAME COLUMN team TO id
ALTER TABLE teams RENAME COLUMN id TO team;
