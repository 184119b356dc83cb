-- since: 15
CREATE TABLE teams (tenant int, id int, PRIMARY KEY (tenant, id));
CREATE TABLE users (id bigint PRIMARY KEY, tenant int NOT NULL, team int);
INSERT INTO teams (tenant, id) VALUES (1, 1);
INSERT INTO users (id, tenant, team) VALUES (1, 1, 1), (2, 1, NULL);
-- change
ALTER TABLE users ADD FOREIGN KEY (tenant, team) REFERENCES teams (tenant, id) ON DELETE SET NULL (team);
