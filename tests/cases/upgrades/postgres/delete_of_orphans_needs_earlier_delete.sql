-- The second DELETE finds its rows only once the first has run, so the first cannot wait.
-- hazard: rows_deleted_early
-- hazard: rows_deleted_late
CREATE TABLE teams (id int PRIMARY KEY);
CREATE TABLE notes (id int PRIMARY KEY, team_id int);
INSERT INTO teams VALUES (1), (2);
INSERT INTO notes VALUES (1, 1), (2, 2);
-- file
DELETE FROM teams WHERE id = 1;
DELETE FROM notes WHERE team_id NOT IN (SELECT id FROM teams);
