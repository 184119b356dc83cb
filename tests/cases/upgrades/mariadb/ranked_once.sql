-- A statement that counts other rows of its table is not cut into batches.
-- no hazard: holds_row_locks
CREATE TABLE cards (id int PRIMARY KEY);
INSERT INTO cards VALUES (10), (20), (30);
-- file
ALTER TABLE cards ADD place int;
UPDATE cards SET place = (SELECT count(*) FROM (SELECT DISTINCT id FROM cards) AS others WHERE others.id <= cards.id);
