-- The server would drop its own index for the wider one, and the rename would then fail to drop it.
-- twin: ALTER TABLE users RENAME INDEX of_team TO of_team
CREATE TABLE teams (id int PRIMARY KEY);
CREATE TABLE users (id int PRIMARY KEY, team int, age int, CONSTRAINT of_team FOREIGN KEY (team) REFERENCES teams (id));
INSERT INTO teams VALUES (1);
INSERT INTO users VALUES (1, 1, 30);
-- file
CREATE INDEX by_team_and_age ON users (team, age);
ALTER TABLE users RENAME COLUMN team TO team_id;
