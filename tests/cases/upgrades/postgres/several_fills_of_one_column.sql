-- Several UPDATEs fill one new column, also for the rows that the old release inserts later.
CREATE TABLE ticket (id int PRIMARY KEY, is_closed bool, owner text);
INSERT INTO ticket VALUES (1, true, 'a'), (2, true, NULL), (3, false, NULL);
-- file
CREATE TYPE state AS ENUM ('open', 'closed', 'taken');
ALTER TABLE ticket ADD COLUMN state state;
UPDATE ticket SET state = 'closed' WHERE is_closed;
UPDATE ticket SET state = 'open' WHERE state IS NULL;
ALTER TABLE ticket ALTER COLUMN state SET NOT NULL;
-- file
UPDATE ticket SET state = 'taken' WHERE owner IS NOT NULL;
-- both releases
INSERT INTO ticket (id, is_closed) VALUES (4, false);
INSERT INTO ticket (id, owner) VALUES (5, 'b');
-- nowhere
SELECT 1 WHERE (SELECT string_agg(state::text, ' ' ORDER BY id) FROM ticket) IS DISTINCT FROM 'taken closed open open taken';
