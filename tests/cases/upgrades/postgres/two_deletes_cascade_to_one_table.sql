-- Each has a journal of its own for the rows of member.
CREATE TABLE team (id int PRIMARY KEY);
CREATE TABLE person (id int PRIMARY KEY);
CREATE TABLE member (id int PRIMARY KEY, team_id int REFERENCES team ON DELETE CASCADE, person_id int REFERENCES person ON DELETE CASCADE);
INSERT INTO team VALUES (1), (2);
INSERT INTO person VALUES (1), (2);
INSERT INTO member VALUES (1, 1, 2), (2, 2, 1), (3, 2, 2);
-- file
-- lockstep: compatible
DELETE FROM team WHERE id = 1;
-- lockstep: compatible
DELETE FROM person WHERE id = 1;
-- nowhere
SELECT * FROM member WHERE id <> 3;
