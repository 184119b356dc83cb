-- With this key, the rename of a column that has a default would be refused.
-- hazard: key_comes_late
CREATE TABLE teams (id int PRIMARY KEY);
CREATE TABLE users (id int PRIMARY KEY, team int DEFAULT 1, KEY by_team (team));
INSERT INTO teams VALUES (1);
-- file
ALTER TABLE users RENAME COLUMN team TO team_id;
ALTER TABLE users ADD CONSTRAINT of_team FOREIGN KEY (team_id) REFERENCES teams (id) ON DELETE SET NULL;
