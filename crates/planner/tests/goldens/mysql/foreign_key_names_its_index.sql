CREATE TABLE teams (id int PRIMARY KEY) DEFAULT CHARSET=utf8mb4 COLLATE=utf8mb4_general_ci;
CREATE TABLE users (id int PRIMARY KEY, team int) DEFAULT CHARSET=utf8mb4 COLLATE=utf8mb4_general_ci;
-- change
ALTER TABLE users ADD FOREIGN KEY by_team (team) REFERENCES teams (id);
