CREATE TABLE teams (id int PRIMARY KEY) DEFAULT CHARSET=utf8mb4 COLLATE=utf8mb4_general_ci;
CREATE TABLE users (id int PRIMARY KEY, team int, club int, age int, KEY by_club (club), FOREIGN KEY (team) REFERENCES teams (id), CONSTRAINT of_club FOREIGN KEY (club) REFERENCES teams (id) ON DELETE CASCADE) DEFAULT CHARSET=utf8mb4 COLLATE=utf8mb4_general_ci;
INSERT INTO teams VALUES (1), (2);
INSERT INTO users VALUES (1, 1, 2, 30), (2, 2, 1, 40);
-- change
CREATE INDEX by_team ON users (team, age);
CREATE INDEX by_club_and_age ON users (club, age);
