-- The guard of the first copy's source does not serve the second copy.
-- late rows: keep
CREATE TABLE draft (id int NOT NULL PRIMARY KEY);
CREATE TABLE sale (id int NOT NULL PRIMARY KEY, amount int);
INSERT INTO sale VALUES (1, 5);
-- file
CREATE TABLE note (id int NOT NULL PRIMARY KEY);
CREATE TABLE ranking (id int NOT NULL PRIMARY KEY, place int);
INSERT INTO note SELECT id FROM draft; INSERT INTO ranking SELECT id, rank() OVER (ORDER BY amount) FROM sale;
DROP TABLE draft;
-- both releases
INSERT INTO sale VALUES (2, 7);
