-- A new column and a new table refer to the inserted rows. The rollback takes those references back, so that the rows can go.
CREATE TABLE team (id int NOT NULL PRIMARY KEY);
CREATE TABLE person (id int NOT NULL PRIMARY KEY);
INSERT INTO team VALUES (1);
INSERT INTO person VALUES (1), (2);
-- file
ALTER TABLE person ADD team_id int REFERENCES team (id);
CREATE TABLE budget (team_id int NOT NULL PRIMARY KEY, FOREIGN KEY (team_id) REFERENCES team (id));
INSERT INTO team SELECT id + 10 FROM person;
UPDATE person SET team_id = id + 10;
INSERT INTO budget SELECT id FROM team;
