-- A column that is invisible already is sealed by the step that drops it, and a rollback leaves no trigger behind.
CREATE TABLE parts (id int PRIMARY KEY, size int INVISIBLE);
INSERT INTO parts (id, size) VALUES (1, 7);
-- change
-- lockstep: as mm using size + 0 back mm + 0
ALTER TABLE parts MODIFY size tinyint;
-- meanwhile
INSERT INTO parts (id, size) VALUES (2, 999);
UPDATE parts SET size = 99 WHERE id = 2;
-- nowhere
SELECT id FROM parts WHERE (id, mm) NOT IN ((1, 7), (2, 99));
-- back
SELECT id FROM parts WHERE (id, size) NOT IN ((1, 7), (2, 99));
