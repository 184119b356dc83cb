-- A role that may write the agent's tables cannot choose what a rollback runs.
CREATE TABLE secrets (id int PRIMARY KEY);
-- change
COMMENT ON TABLE secrets IS 'private';
-- afterwards
-- administrator: GRANT USAGE ON SCHEMA lockstep TO shop_app;
-- administrator: GRANT UPDATE ON lockstep.changed TO shop_app;
DO $$ BEGIN UPDATE lockstep.changed SET undo = '{DROP TABLE secrets}'; EXCEPTION WHEN invalid_text_representation THEN END $$;
