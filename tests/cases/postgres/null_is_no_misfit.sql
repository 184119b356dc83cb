-- NULL that the directive gives, or that the new release writes, is no misfit.
CREATE TABLE parts (id int PRIMARY KEY, stock int);
INSERT INTO parts VALUES (1, -1), (2, 5);
-- change
-- lockstep: as on_hand using CASE WHEN stock >= 0 THEN stock END back coalesce(on_hand, 0)
ALTER TABLE parts ALTER COLUMN stock TYPE bigint;
-- meanwhile
INSERT INTO parts (id, stock) VALUES (3, -2);
UPDATE parts SET on_hand = NULL WHERE id = 2;
-- nowhere
SELECT id FROM parts WHERE on_hand IS NOT NULL;
