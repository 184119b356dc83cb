-- The old release keeps its rows until it has left, and a row that it wrote after the copy stops the DELETE.
-- hazard: rows_deleted_late
CREATE TABLE limits (id int PRIMARY KEY, amount int);
INSERT INTO limits VALUES (1, 10), (2, 20), (3, 30);
-- file
CREATE TABLE quotas (id int PRIMARY KEY, amount int);
INSERT INTO quotas (id, amount) SELECT id, amount FROM limits;
DELETE FROM limits;
-- both releases
UPDATE limits SET amount = amount + 1 WHERE id = 2;
-- waits for
UPDATE quotas SET amount = (SELECT amount FROM limits WHERE id = 2) WHERE id = 2;
DELETE FROM limits WHERE id = 2;
-- nowhere
SELECT id FROM limits;
SELECT id FROM quotas WHERE coalesce(amount, 0) <> CASE id WHEN 2 THEN 21 ELSE id * 10 END;
