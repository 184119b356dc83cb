-- The author vouches that the old release does not need the rows.
-- hazard: rows_deleted_early
-- steps: 3
CREATE TABLE limits (id int PRIMARY KEY, amount int);
INSERT INTO limits VALUES (1, 10), (2, 20), (3, 30);
-- file
-- lockstep: compatible
DELETE FROM limits WHERE id = 1;
