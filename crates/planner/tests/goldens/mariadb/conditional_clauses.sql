-- only: mariadb
CREATE TABLE teams (id int PRIMARY KEY) DEFAULT CHARSET=utf8mb4 COLLATE=utf8mb4_general_ci;
CREATE TABLE users (id int PRIMARY KEY, team int, age int, KEY by_age (age), CONSTRAINT of_team FOREIGN KEY (team) REFERENCES teams (id)) DEFAULT CHARSET=utf8mb4 COLLATE=utf8mb4_general_ci;
-- change
CREATE OR REPLACE INDEX by_age ON users (age, id) ALGORITHM = INPLACE;
ALTER TABLE users ADD CONSTRAINT of_team FOREIGN KEY IF NOT EXISTS (team) REFERENCES teams (id);
ALTER TABLE users MODIFY IF EXISTS height int;
