CREATE TABLE teams (id int PRIMARY KEY, name text, open boolean);
CREATE TABLE users (id int PRIMARY KEY, team int, name text, age int);
INSERT INTO teams VALUES (1, 'red', true);
INSERT INTO users VALUES (1, 1, 'Ann', 30);
CREATE VIEW namesakes AS SELECT age FROM users NATURAL JOIN teams;
-- change
ALTER TABLE teams DROP COLUMN name;
