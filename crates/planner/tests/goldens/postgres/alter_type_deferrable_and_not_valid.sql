CREATE TABLE teams (id bigint PRIMARY KEY);
CREATE TABLE users (id int PRIMARY KEY, team int REFERENCES teams DEFERRABLE, age int);
INSERT INTO teams VALUES (1); INSERT INTO users VALUES (1, 1, 30);
ALTER TABLE users ADD CONSTRAINT is_born CHECK (age >= 0) NOT VALID;
-- change
ALTER TABLE users ALTER COLUMN team TYPE bigint;
