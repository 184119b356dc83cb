-- The new release makes one row match the DELETE, and writes the new column of one that matched. Neither goes unasked.
-- hazard: rows_deleted_late
-- remedy: keep such rows
CREATE TABLE items (id int PRIMARY KEY, a int);
INSERT INTO items VALUES (1, 1), (2, 0), (3, 0), (4, 4);
-- file
ALTER TABLE items ADD b int;
UPDATE items SET b = a;
DELETE FROM items WHERE b < 1;
-- both releases
UPDATE items SET b = 0 WHERE id = 1;
UPDATE items SET b = -1 WHERE id = 2;
-- nowhere
SELECT count(*) FROM items HAVING count(*) <> 3 OR sum(id) <> 7;
