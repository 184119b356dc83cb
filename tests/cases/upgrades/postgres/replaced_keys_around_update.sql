-- Keys that are dropped for the sake of UPDATEs are absent, and the plan says so.
-- hazard: absent_meanwhile
CREATE TABLE teams (id int PRIMARY KEY);
CREATE TABLE users (id int PRIMARY KEY, team_id int NOT NULL,
    CONSTRAINT users_team FOREIGN KEY (team_id) REFERENCES teams (id) ON DELETE CASCADE);
CREATE TABLE notes (id int PRIMARY KEY, team_id int NOT NULL,
    CONSTRAINT notes_team FOREIGN KEY (team_id) REFERENCES teams (id) ON DELETE CASCADE);
INSERT INTO teams VALUES (1), (2);
INSERT INTO users VALUES (1, 1), (2, 2);
INSERT INTO notes VALUES (1, 1), (2, 2);
-- file
ALTER TABLE users DROP CONSTRAINT users_team;
ALTER TABLE notes DROP CONSTRAINT notes_team;
UPDATE users SET team_id = 3 WHERE team_id = 2;
UPDATE users SET team_id = 1 WHERE team_id = 3;
ALTER TABLE users ADD CONSTRAINT users_team FOREIGN KEY (team_id) REFERENCES teams (id) ON DELETE CASCADE ON UPDATE CASCADE;
ALTER TABLE notes ADD CONSTRAINT notes_team FOREIGN KEY (team_id) REFERENCES teams (id) ON DELETE CASCADE ON UPDATE CASCADE;
