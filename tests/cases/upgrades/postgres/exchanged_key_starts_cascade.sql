-- A foreign key that gets a cascade rejects no further row, and asks one question.
-- hazard: key_action_starts
-- no hazard: key_actions_stop
-- no hazard: violations_fail
-- no hazard: violations_block_rollback
CREATE TABLE teams (id int PRIMARY KEY);
CREATE TABLE members (id int PRIMARY KEY, team int);
ALTER TABLE members ADD CONSTRAINT of_team FOREIGN KEY (team) REFERENCES teams (id) ON DELETE RESTRICT ON UPDATE CASCADE;
INSERT INTO teams VALUES (1), (2);
INSERT INTO members VALUES (1, 1), (2, 2);
-- file
ALTER TABLE members DROP CONSTRAINT of_team;
ALTER TABLE members ADD CONSTRAINT of_team FOREIGN KEY (team) REFERENCES teams (id) ON DELETE CASCADE ON UPDATE CASCADE;
-- both releases
DELETE FROM teams WHERE id = 1;
-- nowhere
SELECT * FROM members WHERE id = 1;
