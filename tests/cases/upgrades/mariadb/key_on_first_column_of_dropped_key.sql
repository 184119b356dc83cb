-- The server would bind the foreign key to the unique key, and then refuse its drop.
CREATE TABLE teams (id int PRIMARY KEY);
CREATE TABLE users (id int PRIMARY KEY, team int, seat int, UNIQUE KEY one_each (team, seat));
INSERT INTO teams VALUES (1);
INSERT INTO users VALUES (1, 1, 1);
-- file
DROP INDEX one_each ON users;
ALTER TABLE users ADD CONSTRAINT of_team FOREIGN KEY (team) REFERENCES teams (id);
