-- Rows move to an archive, and the old release changes one after it was copied.
-- writes before: delete from
CREATE TABLE ticket (id int PRIMARY KEY, is_closed int, title text);
INSERT INTO ticket VALUES (1, 1, 'a'), (2, 1, 'b'), (3, 0, 'c');
-- file
CREATE TABLE archive (id int PRIMARY KEY, title text);
INSERT INTO archive (id, title) SELECT id, title FROM ticket WHERE is_closed = 1;
DELETE FROM ticket WHERE is_closed = 1;
-- both releases
UPDATE ticket SET title = 'late' WHERE id = 2;
-- waits for
UPDATE archive SET title = (SELECT title FROM ticket WHERE id = 2) WHERE id = 2;
DELETE FROM ticket WHERE id = 2;
-- nowhere
SELECT id FROM ticket WHERE id <> 3;
SELECT id FROM archive WHERE title IS NULL;
