-- The key is in force after every step, although the files drop it to replace its index. The server has made the other index.
-- no hazard: absent_meanwhile
CREATE TABLE team (id int PRIMARY KEY);
CREATE TABLE person (id int PRIMARY KEY, team_id int, KEY old_index (team_id), CONSTRAINT of_team FOREIGN KEY (team_id) REFERENCES team (id) ON DELETE CASCADE);
CREATE TABLE room (id int PRIMARY KEY, team_id int, CONSTRAINT room_team FOREIGN KEY (team_id) REFERENCES team (id) ON DELETE CASCADE);
INSERT INTO team VALUES (1), (2);
INSERT INTO person VALUES (1, 1), (2, 2);
INSERT INTO room VALUES (1, 1), (2, 2);
-- file
ALTER TABLE person DROP FOREIGN KEY of_team;
DROP INDEX old_index ON person;
ALTER TABLE person RENAME COLUMN team_id TO club_id;
CREATE INDEX new_index ON person (club_id);
ALTER TABLE person ADD CONSTRAINT of_team FOREIGN KEY (club_id) REFERENCES team (id) ON DELETE CASCADE;
ALTER TABLE room DROP FOREIGN KEY room_team;
DROP INDEX room_team ON room;
CREATE INDEX room_index ON room (team_id);
ALTER TABLE room ADD CONSTRAINT room_team FOREIGN KEY (team_id) REFERENCES team (id) ON DELETE CASCADE;
-- both releases
DELETE FROM team WHERE id = 1;
-- nowhere
SELECT id FROM person WHERE club_id <> 2 UNION SELECT id FROM room WHERE team_id <> 2;
