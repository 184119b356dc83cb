-- Two of the columns are the primary key, and two share an index and a check.
-- steps: 28
CREATE TABLE team (id int PRIMARY KEY);
CREATE TABLE member (team_id int REFERENCES team, person_id int, score int DEFAULT 1, PRIMARY KEY (team_id, person_id), CHECK (score < person_id));
CREATE INDEX by_score ON member (score, person_id);
INSERT INTO team VALUES (1);
INSERT INTO member VALUES (1, 5, 2), (1, 6, NULL);
-- file
ALTER TABLE member ALTER team_id TYPE bigint, ALTER person_id TYPE bigint;
-- file
ALTER TABLE member ALTER score TYPE bigint;
-- both releases
INSERT INTO member (team_id, person_id) VALUES (1, 7);
UPDATE member SET score = 3 WHERE person_id = 6;
-- nowhere
SELECT * FROM member WHERE score <> CASE person_id WHEN 5 THEN 2 WHEN 6 THEN 3 ELSE 1 END;
