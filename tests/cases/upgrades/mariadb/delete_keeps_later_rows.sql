-- Rows that were written after the deployment stop the DELETE, until an operator keeps them.
-- hazard: rows_deleted_late
-- remedy: keep such rows
CREATE TABLE limits (id int PRIMARY KEY, amount int);
INSERT INTO limits VALUES (1, 10), (2, 20), (3, 30);
-- file
DELETE FROM limits WHERE amount > 10;
ALTER TABLE limits ADD note varchar(20);
-- both releases
INSERT INTO limits (id, amount, note) VALUES (4, 40, 'new');
UPDATE limits SET amount = 21 WHERE id = 2;
-- nowhere
SELECT count(*) FROM limits HAVING count(*) <> 3 OR sum(amount) <> 71;
