CREATE TABLE teams (id int PRIMARY KEY, name text, open boolean);
CREATE TABLE users (id int PRIMARY KEY, team int, name text, age int);
INSERT INTO teams VALUES (1, 'red', true);
INSERT INTO users VALUES (1, 1, 'Ann', 30);
CREATE FUNCTION decade(int) RETURNS int IMMUTABLE LANGUAGE sql AS 'SELECT $1 / 10';
CREATE INDEX users_decade ON users (decade(age));
-- change
DROP FUNCTION decade(int);
