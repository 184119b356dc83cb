-- The new release relies on constraints that the deleted rows break.
-- hazard: rows_deleted_early
-- no hazard: rows_deleted_late
CREATE TABLE limits (id int PRIMARY KEY, amount int);
CREATE TABLE prices (id int PRIMARY KEY, amount int);
INSERT INTO limits VALUES (1, 10), (2, NULL);
INSERT INTO prices VALUES (1, 1), (2, -1);
-- file
DELETE FROM limits WHERE id = 2;
ALTER TABLE limits ALTER amount SET NOT NULL;
DELETE FROM prices WHERE id = 2;
ALTER TABLE prices ADD CHECK (amount > 0);
