-- Once the new type has the column's name, clients write what only that can hold. A rollback then does not begin, and they go on.
-- no way back: values of public.visits.hits
-- hazard: accepts values that do not fit integer only after the swap
CREATE TABLE visits (id serial PRIMARY KEY, hits int NOT NULL, note text);
INSERT INTO visits (hits) VALUES (1), (2);
-- change
ALTER TABLE visits ALTER COLUMN hits TYPE bigint;
-- kept
INSERT INTO visits (hits) VALUES (5000000000);
UPDATE visits SET hits = hits + 6000000000 WHERE id = 1;
UPDATE visits SET note = 'seen';
UPDATE visits SET hits = 7 WHERE id = 2;
