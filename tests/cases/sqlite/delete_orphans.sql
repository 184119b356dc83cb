-- Foreign keys are off during a step, so this would leave orphans.
-- blocked: no row of members references a deleted row
CREATE TABLE teams (id integer PRIMARY KEY, parent integer REFERENCES teams (id), closed integer);
CREATE TABLE members (id integer PRIMARY KEY, team integer REFERENCES teams ON DELETE CASCADE);
INSERT INTO teams VALUES (1, NULL, 1), (2, 1, 1), (3, NULL, 0);
INSERT INTO members VALUES (1, 1), (2, 3);
-- change
DELETE FROM teams WHERE closed;
