-- Names of foreign keys are unique in the database.
-- hazard: key_actions_stop
CREATE TABLE teams (id int PRIMARY KEY);
CREATE TABLE bots (id int PRIMARY KEY, team int, CONSTRAINT of_team FOREIGN KEY (team) REFERENCES teams (id) ON DELETE CASCADE);
INSERT INTO teams VALUES (1);
-- file
CREATE TABLE workers (id int PRIMARY KEY, team int);
DROP TABLE bots;
ALTER TABLE workers ADD CONSTRAINT of_team FOREIGN KEY (team) REFERENCES teams (id) ON DELETE CASCADE;
-- both releases
INSERT INTO bots VALUES (1, 1);
INSERT INTO workers VALUES (1, 1);
