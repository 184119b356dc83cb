CREATE TABLE team (id INTEGER PRIMARY KEY);
CREATE TABLE member (id INTEGER PRIMARY KEY, name VARCHAR(40) NOT NULL, age Int, team_id INTEGER,
    CONSTRAINT "Grown" CHECK ("age" >= 18), CONSTRAINT of_team FOREIGN KEY (team_id) REFERENCES team (id), CONSTRAINT one_name UNIQUE (name));
INSERT INTO team VALUES (1);
INSERT INTO member VALUES (1, 'Ann', 30, 1), (2, 'Bob', 40, NULL);
-- change
-- lockstep: backfill team_id = 1
ALTER TABLE member ALTER team_id SET NOT NULL;
-- plain
UPDATE member SET team_id = 1;
ALTER TABLE member ALTER team_id SET NOT NULL;
