CREATE TABLE teams (id int PRIMARY KEY, name text, open boolean);
CREATE TABLE users (id int PRIMARY KEY, team int, name text, age int);
INSERT INTO teams VALUES (1, 'red', true);
INSERT INTO users VALUES (1, 1, 'Ann', 30);
CREATE POLICY of_open_teams ON users USING (team IN (SELECT id FROM teams WHERE open));
-- change
ALTER TABLE teams DROP COLUMN open;
