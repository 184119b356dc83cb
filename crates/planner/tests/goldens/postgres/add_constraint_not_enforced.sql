-- since: 18
CREATE TABLE teams (id bigint PRIMARY KEY);
CREATE TABLE users (id bigint PRIMARY KEY, team bigint, CONSTRAINT in_team FOREIGN KEY (team) REFERENCES teams);
INSERT INTO teams (id) VALUES (1);
INSERT INTO users (id, team) VALUES (1, 1), (2, NULL);
COMMENT ON CONSTRAINT in_team ON users IS 'no orphans';
-- change
ALTER TABLE users ADD CONSTRAINT large CHECK (id > 5) NOT ENFORCED;
ALTER TABLE users ADD CONSTRAINT leads FOREIGN KEY (id) REFERENCES teams NOT ENFORCED;
