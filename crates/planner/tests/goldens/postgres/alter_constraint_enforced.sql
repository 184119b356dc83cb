-- since: 18
CREATE TABLE teams (id bigint PRIMARY KEY);
CREATE TABLE users (id bigint PRIMARY KEY, team bigint, CONSTRAINT in_team FOREIGN KEY (team) REFERENCES teams DEFERRABLE NOT ENFORCED);
INSERT INTO teams (id) VALUES (1);
INSERT INTO users (id, team) VALUES (1, 1), (2, NULL);
COMMENT ON CONSTRAINT in_team ON users IS 'no orphans';
-- change
ALTER TABLE users ALTER CONSTRAINT in_team ENFORCED;
