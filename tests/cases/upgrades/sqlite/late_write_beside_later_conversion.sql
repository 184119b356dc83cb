-- The first UPDATE is not repeated on a value that the second one has converted.
-- late rows: keep
CREATE TABLE part (id int NOT NULL PRIMARY KEY, size int NOT NULL, box int NOT NULL);
INSERT INTO part VALUES (1, 3, 3);
-- file
UPDATE part SET size = box + 1;
UPDATE part SET box = size * 10, size = 41 WHERE id > 0;
-- both releases
UPDATE part SET size = 5;
-- nowhere
SELECT * FROM part WHERE (size, box) <> (5, 40);
