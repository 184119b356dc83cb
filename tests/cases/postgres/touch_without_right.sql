-- Triggers have to fire where the agent may not keep them from it: the plan says so, and waits for approval.
-- hazard: touch
-- one way
-- since: 15

CREATE TABLE notes (id int PRIMARY KEY, points int NOT NULL, changed_at timestamptz NOT NULL DEFAULT '2020-01-01+00');
CREATE FUNCTION touch() RETURNS trigger LANGUAGE plpgsql AS $$ BEGIN NEW.changed_at := now(); RETURN NEW; END $$;
CREATE TRIGGER notes_touch BEFORE UPDATE ON notes FOR EACH ROW EXECUTE FUNCTION touch();
INSERT INTO notes SELECT g, g FROM generate_series(1, 5) g;
-- administrator: REVOKE SET ON PARAMETER session_replication_role FROM lockstep;

-- change
ALTER TABLE notes ALTER COLUMN points TYPE bigint;
