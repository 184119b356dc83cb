-- The files drop two foreign keys first, and the old release still relies on their actions.
-- no hazard: key_actions_stop
-- no hazard: violations_block_rollback
CREATE TABLE teams (id int PRIMARY KEY);
CREATE TABLE bots (id int PRIMARY KEY, team int CONSTRAINT bots_team REFERENCES teams ON DELETE CASCADE);
CREATE TABLE users (id int PRIMARY KEY, team int CONSTRAINT users_team REFERENCES teams ON DELETE SET NULL);
INSERT INTO teams VALUES (1);
INSERT INTO bots VALUES (1, 1);
INSERT INTO users VALUES (1, 1);
-- file
ALTER TABLE bots DROP CONSTRAINT bots_team;
ALTER TABLE users DROP CONSTRAINT users_team;
ALTER TABLE users DROP team, ADD nick text;
DROP TABLE bots;
ALTER TABLE teams ADD motto text;
CREATE TABLE workers (id int PRIMARY KEY, team int);
ALTER TABLE workers ADD FOREIGN KEY (team) REFERENCES teams;
-- both releases
DELETE FROM teams;
INSERT INTO teams (id) SELECT team FROM bots UNION SELECT team FROM users WHERE team IS NOT NULL;
-- nowhere
SELECT * FROM teams;
