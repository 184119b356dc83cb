-- As Laravel renames the column of a foreign key. The server made the index, and would replace it for the new key.
-- no hazard: key_actions_stop
-- twin: ALTER TABLE users RENAME INDEX old_key TO old_key
CREATE TABLE teams (id int PRIMARY KEY);
CREATE TABLE users (id int PRIMARY KEY, team int NOT NULL, CONSTRAINT old_key FOREIGN KEY (team) REFERENCES teams (id) ON DELETE CASCADE);
INSERT INTO teams VALUES (1), (2);
INSERT INTO users VALUES (1, 1), (2, 2);
-- file
ALTER TABLE users DROP FOREIGN KEY old_key;
ALTER TABLE users CHANGE COLUMN team team_id int NOT NULL;
ALTER TABLE users ADD CONSTRAINT new_key FOREIGN KEY (team_id) REFERENCES teams (id) ON DELETE CASCADE;
-- both releases
DELETE FROM teams WHERE id = 2;
-- nowhere
SELECT * FROM users WHERE id = 2;
