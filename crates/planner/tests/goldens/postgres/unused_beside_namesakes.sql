CREATE TABLE teams (id int PRIMARY KEY, name text, open boolean);
CREATE TABLE users (id int PRIMARY KEY, team int, name text, age int);
INSERT INTO teams VALUES (1, 'red', true);
INSERT INTO users VALUES (1, 1, 'Ann', 30);
CREATE VIEW red AS SELECT age, 'name' AS label FROM users WHERE team IN (SELECT id FROM teams WHERE name = 'red');
CREATE POLICY of_red ON users USING (team IN (SELECT id FROM teams WHERE name = 'red'));
CREATE FUNCTION greet() RETURNS void LANGUAGE plpgsql AS $$
BEGIN
  -- This once read name from users.
  RAISE NOTICE 'no name is taken from users';
END $$;
-- change
ALTER TABLE users DROP COLUMN name;
