-- A single row of values is computed again.
-- late rows: repeat
CREATE TABLE sale (id int NOT NULL PRIMARY KEY);
INSERT INTO sale VALUES (1), (2);
-- file
CREATE TABLE tally (name text NOT NULL PRIMARY KEY, total int NOT NULL);
INSERT INTO tally (name, total) VALUES ('sales', (SELECT count(*) FROM sale));
-- both releases
INSERT INTO sale VALUES (3);
-- nowhere
SELECT * FROM tally WHERE total <> 3;
