CREATE TABLE notes (id int PRIMARY KEY, changes int NOT NULL DEFAULT 0);
CREATE FUNCTION touch() RETURNS trigger LANGUAGE plpgsql AS $$ BEGIN NEW.changes := 1; RETURN NEW; END $$;
CREATE TRIGGER notes_touch BEFORE UPDATE ON notes FOR EACH ROW EXECUTE FUNCTION touch();
-- change
ALTER TABLE notes ADD COLUMN token uuid NOT NULL DEFAULT gen_random_uuid();
