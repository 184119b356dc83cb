-- Keys without actions get some.
-- no hazard: absent_meanwhile
CREATE TABLE teams (id int PRIMARY KEY);
CREATE TABLE users (id int PRIMARY KEY, team_id int NOT NULL,
    CONSTRAINT users_team FOREIGN KEY (team_id) REFERENCES teams (id));
CREATE TABLE notes (id int PRIMARY KEY, team_id int NOT NULL,
    CONSTRAINT notes_team FOREIGN KEY (team_id) REFERENCES teams (id));
INSERT INTO teams VALUES (1), (2);
INSERT INTO users VALUES (1, 1), (2, 2);
INSERT INTO notes VALUES (1, 1), (2, 2);
-- file
ALTER TABLE users DROP CONSTRAINT users_team;
ALTER TABLE notes DROP CONSTRAINT notes_team;
ALTER TABLE users ADD CONSTRAINT users_team FOREIGN KEY (team_id) REFERENCES teams (id) ON DELETE CASCADE ON UPDATE CASCADE;
ALTER TABLE notes ADD CONSTRAINT notes_team FOREIGN KEY (team_id) REFERENCES teams (id) ON DELETE CASCADE ON UPDATE CASCADE;
-- both releases
DELETE FROM teams WHERE id = 2;
-- nowhere
SELECT * FROM users WHERE team_id = 2;
SELECT * FROM notes WHERE team_id = 2;
