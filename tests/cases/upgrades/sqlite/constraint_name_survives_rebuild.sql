-- The drop of a foreign key rebuilds the table from the catalog.
CREATE TABLE team (id INTEGER PRIMARY KEY);
CREATE TABLE member (id INTEGER PRIMARY KEY, team_id INT, age INT,
    CONSTRAINT grown CHECK (age >= 18), CONSTRAINT of_team FOREIGN KEY (team_id) REFERENCES team (id));
INSERT INTO team VALUES (1);
INSERT INTO member VALUES (1, 1, 30);
-- file
ALTER TABLE member DROP CONSTRAINT of_team;
-- file
ALTER TABLE member DROP CONSTRAINT grown;
