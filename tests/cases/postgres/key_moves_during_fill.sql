-- A row whose key changes while a rollback fills the old form: no batch finds it again, and the trigger fills it.
-- one way
CREATE TABLE visits (id int PRIMARY KEY, hits int);
INSERT INTO visits VALUES (1, 7), (2, 7);
-- change
ALTER TABLE visits ALTER COLUMN hits TYPE bigint;
-- kept
-- owner: ALTER TABLE visits DISABLE TRIGGER USER;
INSERT INTO visits (id, hits) VALUES (3, 7);
-- owner: ALTER TABLE visits ENABLE ALWAYS TRIGGER "~lockstep_sync_public_visits_hits_41335978";
UPDATE visits SET id = 1003 WHERE id = 3;
DO $$ BEGIN ASSERT (SELECT visits::text FROM visits WHERE id = 1003) = '(1003,7,7)'; END $$;
