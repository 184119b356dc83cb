-- The new release needs the row that replaces a deleted one, so that DELETE runs before the deployment.
-- hazard: rows_deleted_early
-- no hazard: rows_deleted_late
CREATE TABLE limits (id int PRIMARY KEY, amount int);
INSERT INTO limits VALUES (1, 10), (2, 20), (3, 30);
-- file
DELETE FROM limits WHERE id = 1;
INSERT INTO limits (id, amount) VALUES (1, 11);
