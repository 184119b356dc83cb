-- The key keeps its clause under the column's new name, so a later rebuild can be reverted.
CREATE TABLE teams (id integer PRIMARY KEY);
CREATE TABLE users (id integer PRIMARY KEY, team integer,
  CONSTRAINT FK_TEAM FOREIGN KEY (team) REFERENCES teams (id) NOT DEFERRABLE INITIALLY IMMEDIATE);
INSERT INTO teams VALUES (1);
INSERT INTO users VALUES (1, 1);
-- file
ALTER TABLE users RENAME COLUMN team TO team_id;
-- file
CREATE TABLE new_users (id integer PRIMARY KEY, team_id integer NOT NULL,
  CONSTRAINT FK_TEAM FOREIGN KEY (team_id) REFERENCES teams (id) NOT DEFERRABLE INITIALLY IMMEDIATE);
INSERT INTO new_users (id, team_id) SELECT id, team_id FROM users;
DROP TABLE users;
ALTER TABLE new_users RENAME TO users;
-- both releases
INSERT INTO users (id, team) VALUES (2, 1);
INSERT INTO users (id, team_id) VALUES (3, 1);
-- nowhere
SELECT * FROM users WHERE team_id IS NOT 1;
