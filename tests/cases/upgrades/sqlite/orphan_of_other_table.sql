-- An orphan in a table that the upgrade does not touch stops no step.
CREATE TABLE teams (id integer PRIMARY KEY);
CREATE TABLE users (id integer PRIMARY KEY, team integer REFERENCES teams);
CREATE TABLE notes (id integer PRIMARY KEY);
INSERT INTO notes VALUES (1), (2);
-- file
DELETE FROM notes WHERE id = 1;
-- both releases
PRAGMA foreign_keys = OFF;
INSERT INTO users VALUES (1, 7);
-- nowhere
SELECT * FROM notes WHERE id = 1;
