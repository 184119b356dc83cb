CREATE TABLE teams (id int PRIMARY KEY, name text, open boolean);
CREATE TABLE users (id int PRIMARY KEY, team int, name text, age int);
INSERT INTO teams VALUES (1, 'red', true);
INSERT INTO users VALUES (1, 1, 'Ann', 30);
CREATE VIEW exported WITH (security_barrier) AS SELECT to_jsonb(u) AS data FROM users AS u;
-- change
ALTER TABLE users ALTER COLUMN age TYPE bigint;
