-- A trigger cannot keep a grouped copy up to date.
-- refused: not a row-by-row copy
CREATE TABLE teams (id integer PRIMARY KEY, name text);
CREATE TABLE users (id integer PRIMARY KEY, team_id integer REFERENCES teams (id));
-- file
CREATE TABLE new_teams (id integer PRIMARY KEY, name text);
INSERT INTO new_teams SELECT min(id), name FROM teams GROUP BY name;
DROP TABLE teams;
ALTER TABLE new_teams RENAME TO teams;
