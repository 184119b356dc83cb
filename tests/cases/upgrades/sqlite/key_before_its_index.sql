-- The unique index comes before the key that points at it. Otherwise the old release could delete no team in between.
CREATE TABLE teams (id int PRIMARY KEY, code int);
INSERT INTO teams VALUES (1, 1), (2, 2);
-- file
CREATE TABLE badges (id int PRIMARY KEY, team int REFERENCES teams (code));
CREATE INDEX by_team ON badges (team);
CREATE UNIQUE INDEX by_code ON teams (code);
-- both releases
INSERT INTO badges VALUES (1, 1);
DELETE FROM teams WHERE id = 2;
