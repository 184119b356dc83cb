-- `changed_at` stays what it was: nobody edited a note.
-- since: 15
-- one way

CREATE TABLE notes (id int PRIMARY KEY, points int NOT NULL, changed_at timestamptz NOT NULL DEFAULT '2020-01-01+00');
CREATE FUNCTION touch() RETURNS trigger LANGUAGE plpgsql AS $$ BEGIN NEW.changed_at := now(); RETURN NEW; END $$;
CREATE TRIGGER notes_touch BEFORE UPDATE ON notes FOR EACH ROW EXECUTE FUNCTION touch();
INSERT INTO notes SELECT g, g FROM generate_series(1, 5) g;
-- administrator: GRANT SET ON PARAMETER session_replication_role TO lockstep;

-- change
ALTER TABLE notes ALTER COLUMN points TYPE bigint;

-- nowhere
SELECT id FROM notes WHERE changed_at <> '2020-01-01+00';
