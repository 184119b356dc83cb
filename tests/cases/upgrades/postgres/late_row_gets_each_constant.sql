-- Each source row is joined with a list of constants.
-- late rows: repeat
CREATE TABLE libraries (id int NOT NULL PRIMARY KEY);
INSERT INTO libraries VALUES (1);
-- file
CREATE TABLE exclusions (library_id int NOT NULL, pattern varchar(9) NOT NULL, PRIMARY KEY (library_id, pattern));
INSERT INTO exclusions WITH patterns (pattern) AS (SELECT 'a' UNION ALL SELECT 'b') SELECT id, pattern FROM libraries CROSS JOIN patterns;
-- both releases
INSERT INTO libraries VALUES (2);
-- nowhere
SELECT count(*) FROM exclusions HAVING count(*) <> 4 OR sum(library_id) <> 6;
