-- Rows can be deleted after those that point at them.
-- one way
CREATE TABLE teams (id integer PRIMARY KEY, parent integer REFERENCES teams (id), closed integer);
CREATE TABLE members (id integer PRIMARY KEY, team integer REFERENCES teams ON DELETE CASCADE);
INSERT INTO teams VALUES (1, NULL, 1), (2, 1, 1), (3, NULL, 0);
INSERT INTO members VALUES (1, 1), (2, 3);
-- change
DELETE FROM members WHERE team = 1;
DELETE FROM teams WHERE closed;
-- nowhere
SELECT id FROM teams WHERE closed;
