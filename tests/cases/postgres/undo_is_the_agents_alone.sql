-- A role that may write the agent's tables cannot choose what a rollback runs.
CREATE TABLE secrets (id int PRIMARY KEY);
-- change
COMMENT ON TABLE secrets IS 'private';
-- afterwards
RESET ROLE;
GRANT USAGE ON SCHEMA lockstep TO shop_owner;
GRANT UPDATE ON lockstep.changed TO shop_owner;
SET ROLE shop_owner;
DO $$ BEGIN UPDATE lockstep.changed SET undo = '{DROP TABLE secrets}'; EXCEPTION WHEN check_violation THEN END $$;
