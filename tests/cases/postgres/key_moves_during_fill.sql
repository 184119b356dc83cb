-- A row whose key changes while a rollback fills the old form: no batch finds it again, and the trigger fills it.
-- one way
CREATE TABLE visits (id int PRIMARY KEY, hits int);
INSERT INTO visits VALUES (1, 7), (2, 7);
-- change
ALTER TABLE visits ALTER COLUMN hits TYPE bigint;
-- meanwhile
ALTER TABLE visits DISABLE TRIGGER USER;
UPDATE visits SET hits = NULL WHERE id = 2;
ALTER TABLE visits ENABLE ALWAYS TRIGGER "~lockstep_sync_public_visits_hits_41335978";
UPDATE visits SET id = 1002 WHERE id = 2;
DO $$ BEGIN ASSERT (SELECT hits FROM visits WHERE id = 1002) = 7; END $$;
