-- An UPDATE saves one row and marks another for a DELETE. The old release then writes the first row's old value back.
-- writes before: delete from
CREATE TABLE ticket (id int PRIMARY KEY, queue int, score int);
INSERT INTO ticket VALUES (1, 0, 5), (2, 3, 0);
-- file
UPDATE ticket SET queue = score * 2;
DELETE FROM ticket WHERE queue = 0;
-- both releases
UPDATE ticket SET queue = 0 WHERE id = 1;
-- waits for
UPDATE ticket SET queue = score * 2;
-- nowhere
SELECT count(*) FROM ticket HAVING count(*) <> 1;
