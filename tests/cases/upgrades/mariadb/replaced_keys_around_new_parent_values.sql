-- A key that is dropped to renumber its parents does not cascade that UPDATE.
-- hazard: absent_meanwhile
CREATE TABLE teams (id int PRIMARY KEY, code int NOT NULL UNIQUE);
CREATE TABLE users (id int PRIMARY KEY, team int, CONSTRAINT k FOREIGN KEY (team) REFERENCES teams (code));
INSERT INTO teams VALUES (1, 1);
INSERT INTO users VALUES (1, 1);
-- file
ALTER TABLE users DROP FOREIGN KEY k;
UPDATE teams SET code = code + 100;
UPDATE users SET team = team + 100;
ALTER TABLE users MODIFY team int NOT NULL;
ALTER TABLE users ADD CONSTRAINT k FOREIGN KEY (team) REFERENCES teams (code) ON UPDATE CASCADE;
