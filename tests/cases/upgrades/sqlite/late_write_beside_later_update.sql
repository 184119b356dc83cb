-- A later UPDATE has written one column of these rows, and a client another one.
-- late rows: repeat
-- late rows: repeat
CREATE TABLE part (id int NOT NULL PRIMARY KEY, size int NOT NULL, box int NOT NULL, shelf int NOT NULL);
INSERT INTO part VALUES (1, 2, 0, 7), (2, 2, 0, 7);
-- file
ALTER TABLE part ADD COLUMN room int;
UPDATE part SET room = size + 1, box = size + 1;
UPDATE part SET room = 9, size = shelf;
-- both releases
UPDATE part SET size = 3 WHERE id = 1;
-- nowhere
SELECT * FROM part WHERE (id, size, box, room) NOT IN (VALUES (1, 7, 4, 9), (2, 7, 3, 9));
