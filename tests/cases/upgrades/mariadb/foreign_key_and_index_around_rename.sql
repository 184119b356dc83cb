-- As Doctrine renames the column of a foreign key. The key's own index must not stay beside the new one.
CREATE TABLE teams (id int PRIMARY KEY);
CREATE TABLE users (id int PRIMARY KEY, team int, KEY old_index (team), CONSTRAINT old_key FOREIGN KEY (team) REFERENCES teams (id));
INSERT INTO teams VALUES (1);
INSERT INTO users VALUES (1, 1);
-- file
ALTER TABLE users DROP FOREIGN KEY old_key;
DROP INDEX old_index ON users;
ALTER TABLE users CHANGE team team_id INT DEFAULT NULL;
ALTER TABLE users ADD CONSTRAINT new_key FOREIGN KEY (team_id) REFERENCES teams (id);
CREATE INDEX new_index ON users (team_id);
-- both releases
INSERT IGNORE INTO users (id, team) VALUES (2, 7);
INSERT INTO users (id, team_id) VALUES (3, 1);
-- nowhere
SELECT * FROM users WHERE id = 2;
