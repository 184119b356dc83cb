CREATE TABLE teams (id int PRIMARY KEY, name text, open boolean);
CREATE TABLE users (id int PRIMARY KEY, team int, name text, age int);
INSERT INTO teams VALUES (1, 'red', true);
INSERT INTO users VALUES (1, 1, 'Ann', 30);
CREATE VIEW everybody AS SELECT * FROM users;
ALTER TABLE users ADD COLUMN note text;
-- change
ALTER TABLE users DROP COLUMN note;
