-- The second UPDATE reads what the first has filled in another table. Both are repeated in the finish, in that order.
-- no hazard: irreversible
CREATE TABLE folders (id int PRIMARY KEY, parent int);
CREATE TABLE files (id int PRIMARY KEY, folder int NOT NULL);
INSERT INTO folders VALUES (1, NULL), (2, 1);
INSERT INTO files VALUES (1, 2);
-- file
ALTER TABLE folders ADD depth int;
ALTER TABLE files ADD level int;
WITH tree AS (SELECT id, CASE WHEN parent IS NULL THEN 0 ELSE 1 END AS n FROM folders) UPDATE folders SET depth = n FROM tree WHERE tree.id = folders.id;
UPDATE files SET level = depth + 1 FROM folders WHERE folders.id = folder;
ALTER TABLE folders ALTER depth SET NOT NULL;
ALTER TABLE files ALTER level SET NOT NULL;
-- both releases
INSERT INTO folders (id, parent) VALUES (3, 1);
INSERT INTO files (id, folder) VALUES (2, 3);
-- nowhere
SELECT * FROM files WHERE level <> 2;
