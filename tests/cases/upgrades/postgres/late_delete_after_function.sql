-- An UPDATE that cannot be evaluated twice saves a row, and the old release writes its old value back.
-- writes before: delete from
CREATE TABLE ticket (id int PRIMARY KEY, number bigint);
CREATE SEQUENCE numbers;
INSERT INTO ticket VALUES (1, NULL);
-- file
-- lockstep: irreversible
UPDATE ticket SET number = nextval('numbers') WHERE number IS NULL;
DELETE FROM ticket WHERE number IS NULL;
-- both releases
UPDATE ticket SET number = NULL;
-- waits for
UPDATE ticket SET number = nextval('numbers') WHERE number IS NULL;
-- nowhere
SELECT count(*) FROM ticket HAVING count(*) <> 1;
