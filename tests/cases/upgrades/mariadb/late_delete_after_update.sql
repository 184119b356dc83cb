-- An UPDATE saves rows from a DELETE, and the old release writes such rows between the two.
-- writes before: delete from
CREATE TABLE ticket (id int PRIMARY KEY, queue int, title text);
INSERT INTO ticket VALUES (1, NULL, 'a'), (2, NULL, NULL), (3, 7, 'c');
-- file
UPDATE ticket SET queue = 1 WHERE queue IS NULL AND title IS NOT NULL;
-- file
DELETE FROM ticket WHERE queue IS NULL;
-- both releases
INSERT INTO ticket VALUES (4, NULL, 'late');
UPDATE ticket SET queue = NULL WHERE id = 3;
-- waits for
UPDATE ticket SET queue = 1 WHERE queue IS NULL AND title IS NOT NULL;
-- nowhere
SELECT id FROM ticket WHERE id = 2 OR (SELECT count(*) FROM ticket) <> 3;
