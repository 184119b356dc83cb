-- A foreign key that loses its cascade rejects the old release's deletes.
-- hazard: key_actions_stop
-- hazard: violations_fail
-- no hazard: violations_block_rollback
CREATE TABLE teams (id int PRIMARY KEY);
CREATE TABLE members (id int PRIMARY KEY, team int);
ALTER TABLE members ADD CONSTRAINT of_team FOREIGN KEY (team) REFERENCES teams (id) ON DELETE CASCADE;
INSERT INTO teams VALUES (1), (2);
INSERT INTO members VALUES (1, 1), (2, 2);
-- file
ALTER TABLE members DROP CONSTRAINT of_team;
ALTER TABLE members ADD CONSTRAINT of_team FOREIGN KEY (team) REFERENCES teams (id) ON DELETE RESTRICT;
