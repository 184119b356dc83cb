-- Each has checksums of its own, of the columns that it reads.
-- late rows: no question
CREATE TABLE sale (id int NOT NULL PRIMARY KEY, region text, amount int);
CREATE TABLE area (name text NOT NULL PRIMARY KEY, place int, best int);
INSERT INTO sale VALUES (1, 'north', 5), (2, 'south', 7);
INSERT INTO area VALUES ('north', 0, 0), ('south', 0, 0);
-- file
UPDATE area SET place = (SELECT max(id) OVER () FROM sale WHERE region = name);
UPDATE area SET best = (SELECT max(amount) OVER () FROM sale WHERE region = name);
-- nowhere
SELECT * FROM area WHERE best = 0 OR place = 0;
