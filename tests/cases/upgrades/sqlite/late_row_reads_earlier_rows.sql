-- The late row gets what its parent had before the UPDATE. A value that a client has derived from the converted one stays.
-- late rows: repeat
-- late rows: keep
CREATE TABLE folder (id int NOT NULL PRIMARY KEY, parent_id int, size int NOT NULL);
INSERT INTO folder VALUES (1, NULL, 1), (2, 1, 20), (3, 2, 300), (4, 1, 40);
-- file
UPDATE folder SET size = sums.size
FROM (SELECT own.id, own.size + up.size AS size FROM folder own JOIN folder up ON up.size > '0' AND up.id = own.parent_id) AS sums
WHERE sums.id = folder.id;
-- both releases
INSERT INTO folder VALUES (5, 2, 5000);
UPDATE folder SET size = size + 1 WHERE id = 4;
-- nowhere
SELECT * FROM folder WHERE (id, size) NOT IN (VALUES (1, 1), (2, 21), (3, 320), (4, 42), (5, 5020));
