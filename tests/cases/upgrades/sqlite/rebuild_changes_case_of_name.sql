-- The table gets its name in another case.
CREATE TABLE Teams (id integer PRIMARY KEY);
CREATE TABLE users (id integer PRIMARY KEY, team integer REFERENCES Teams (id));
INSERT INTO Teams VALUES (1);
-- file
CREATE TABLE teams_2 (id integer PRIMARY KEY, slug text);
INSERT INTO teams_2 (id) SELECT id FROM Teams;
DROP TABLE Teams;
ALTER TABLE teams_2 RENAME TO teams;
CREATE UNIQUE INDEX teams_slug ON teams (slug);
-- both releases
INSERT INTO Teams (id) VALUES (2), (3);
