CREATE TABLE teams (id int NOT NULL AUTO_INCREMENT PRIMARY KEY, head int, fee decimal(6, 2), CHECK (fee >= 0), CONSTRAINT below FOREIGN KEY (head) REFERENCES teams (id));
CREATE TABLE users (id int PRIMARY KEY, team int, CONSTRAINT of_team FOREIGN KEY (team) REFERENCES teams (id) ON DELETE CASCADE ON UPDATE CASCADE);
INSERT INTO teams VALUES (1, NULL, 2.5), (2, 1, 0);
INSERT INTO users VALUES (1, 1), (2, 2), (3, NULL);
-- change
ALTER TABLE teams MODIFY fee decimal(8, 2);
