-- The key cannot pass a rename that also changes the column.
-- hazard: key_comes_late
CREATE TABLE teams (id int PRIMARY KEY);
CREATE TABLE users (id int PRIMARY KEY, team int, KEY by_team (team));
-- file
ALTER TABLE users CHANGE team team_id int NOT NULL;
ALTER TABLE users ADD CONSTRAINT of_team FOREIGN KEY (team_id) REFERENCES teams (id);
