-- A DELETE of duplicates runs at once, after an UPDATE that the old release's new row has missed.
-- writes before: delete from
CREATE TABLE ticket (id int PRIMARY KEY, code text);
INSERT INTO ticket VALUES (1, 'a'), (2, 'a'), (3, '');
-- file
UPDATE ticket t SET code = t.id FROM (VALUES ('')) AS bad (code) WHERE t.code = bad.code;
WITH firsts AS (SELECT code, min(id) AS id FROM ticket GROUP BY code)
DELETE FROM ticket AS t USING firsts WHERE t.code = firsts.code AND t.id > firsts.id;
-- both releases
INSERT INTO ticket VALUES (4, ''), (5, '');
-- waits for
UPDATE ticket SET code = id::text WHERE code = '';
-- nowhere
SELECT id FROM ticket WHERE id = 2 OR (SELECT count(*) FROM ticket) <> 4;
