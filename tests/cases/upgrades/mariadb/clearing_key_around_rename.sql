-- The key stays in force, and clears both columns.
-- no hazard: key_actions_stop
-- no hazard: key_comes_late
CREATE TABLE teams (id int PRIMARY KEY);
CREATE TABLE users (id int PRIMARY KEY, team int DEFAULT NULL, KEY old_index (team),
  CONSTRAINT old_key FOREIGN KEY (team) REFERENCES teams (id) ON DELETE SET NULL);
CREATE TABLE badges (id int PRIMARY KEY, team int NOT NULL, UNIQUE KEY one_each (team),
  CONSTRAINT of_team FOREIGN KEY (team) REFERENCES teams (id) ON UPDATE CASCADE);
INSERT INTO teams VALUES (1), (2), (3);
INSERT INTO users VALUES (1, 1), (2, 2);
INSERT INTO badges VALUES (1, 3);
-- file
ALTER TABLE users DROP FOREIGN KEY old_key;
DROP INDEX old_index ON users;
ALTER TABLE users CHANGE team team_id INT DEFAULT NULL;
ALTER TABLE users ADD CONSTRAINT new_key FOREIGN KEY (team_id) REFERENCES teams (id) ON DELETE SET NULL;
CREATE INDEX new_index ON users (team_id);
ALTER TABLE badges RENAME COLUMN team TO team_id;
-- both releases
DELETE FROM teams WHERE id = 2;
UPDATE teams SET id = 4 WHERE id = 3;
INSERT IGNORE INTO users (id, team_id) VALUES (3, 7);
INSERT INTO users (id, team) SELECT id + 10, team FROM users;
INSERT INTO users (id, team_id) SELECT 20, team FROM badges;
-- nowhere
SELECT 1 FROM DUAL WHERE (SELECT group_concat(id, ':', coalesce(team_id, 0) ORDER BY id) FROM users) <> '1:1,2:0,11:1,12:0,20:4';
SELECT * FROM badges WHERE team_id <> 4;
