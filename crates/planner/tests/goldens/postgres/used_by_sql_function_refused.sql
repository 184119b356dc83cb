CREATE TABLE teams (id int PRIMARY KEY, name text, open boolean);
CREATE TABLE users (id int PRIMARY KEY, team int, name text, age int);
INSERT INTO teams VALUES (1, 'red', true);
INSERT INTO users VALUES (1, 1, 'Ann', 30);
-- since: 14
CREATE FUNCTION team_count() RETURNS bigint LANGUAGE sql RETURN (SELECT count(*) FROM teams);
-- change
DROP TABLE teams;
