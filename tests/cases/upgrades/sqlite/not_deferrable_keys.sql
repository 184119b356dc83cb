-- As Doctrine writes foreign keys. One rebuild keeps a key, adds one, drops one, and makes a column required.
CREATE TABLE teams (id integer PRIMARY KEY);
CREATE TABLE users (id integer PRIMARY KEY, team_id integer, club_id integer, name text,
  CONSTRAINT FK_TEAM FOREIGN KEY (team_id) REFERENCES teams (id) ON DELETE CASCADE NOT DEFERRABLE INITIALLY IMMEDIATE,
  CONSTRAINT FK_CLUB FOREIGN KEY (club_id) REFERENCES teams (id) NOT DEFERRABLE INITIALLY IMMEDIATE);
INSERT INTO teams VALUES (1), (2);
INSERT INTO users VALUES (1, 1, 1, 'x');
-- file
CREATE TEMPORARY TABLE __temp__users AS SELECT id, team_id, name FROM users;
DROP TABLE users;
CREATE TABLE users (id integer PRIMARY KEY, team_id integer, boss_id integer DEFAULT NULL, name text NOT NULL,
  CONSTRAINT FK_TEAM FOREIGN KEY (team_id) REFERENCES teams (id) ON UPDATE NO ACTION ON DELETE CASCADE NOT DEFERRABLE INITIALLY IMMEDIATE,
  CONSTRAINT FK_BOSS FOREIGN KEY (boss_id) REFERENCES "users" (id) NOT DEFERRABLE INITIALLY IMMEDIATE);
INSERT INTO users (id, team_id, name) SELECT id, team_id, name FROM __temp__users;
DROP TABLE __temp__users;
-- both releases
INSERT INTO users (id, team_id, club_id, name) VALUES (2, 2, 1, 'old');
INSERT INTO users (id, team_id, boss_id, name) VALUES (3, 1, 1, 'new');
DELETE FROM teams WHERE id = 2;
-- nowhere
SELECT 1 WHERE (SELECT group_concat(id || name) FROM users) IS NOT '1x,3new';
