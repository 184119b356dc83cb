-- Nobody can tell whether the new release needs the row of a group that is gone.
-- late rows: repeat
-- late rows: keep
CREATE TABLE sale (id int NOT NULL PRIMARY KEY, region text NOT NULL);
INSERT INTO sale VALUES (1, 'north'), (2, 'south');
-- file
CREATE TABLE area (name text NOT NULL PRIMARY KEY);
INSERT OR IGNORE INTO area SELECT region FROM sale UNION ALL SELECT 'north';
-- both releases
UPDATE sale SET region = 'west' WHERE id = 2;
-- nowhere
SELECT 1 WHERE (SELECT group_concat(name ORDER BY name) FROM area) <> 'north,south,west';
