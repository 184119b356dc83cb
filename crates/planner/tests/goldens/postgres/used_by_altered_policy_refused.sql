CREATE TABLE teams (id int PRIMARY KEY, name text, open boolean);
CREATE TABLE users (id int PRIMARY KEY, team int, name text, age int);
INSERT INTO teams VALUES (1, 'red', true);
INSERT INTO users VALUES (1, 1, 'Ann', 30);
CREATE POLICY adults ON users USING (true);
-- lockstep: irreversible
ALTER POLICY adults ON users USING (age >= 18);
-- change
ALTER TABLE users DROP COLUMN age;
