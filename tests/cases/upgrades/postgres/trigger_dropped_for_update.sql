-- A trigger is dropped only so that an UPDATE does not fire it.
-- hazard: triggers_off
CREATE TABLE notes (id int PRIMARY KEY, body text, edits int NOT NULL DEFAULT 0);
CREATE FUNCTION counts() RETURNS trigger LANGUAGE plpgsql AS $$ BEGIN NEW.edits := OLD.edits + 1; RETURN NEW; END $$;
CREATE TRIGGER counts BEFORE UPDATE ON notes FOR EACH ROW EXECUTE FUNCTION counts();
INSERT INTO notes VALUES (1, 'a'), (2, 'bb');
-- file
ALTER TABLE notes ADD COLUMN size int;
DROP TRIGGER counts ON notes;
UPDATE notes SET size = length(body);
CREATE TRIGGER counts BEFORE UPDATE ON notes FOR EACH ROW EXECUTE FUNCTION counts();
-- both releases
UPDATE notes SET body = 'c' WHERE id = 1;
-- nowhere
VALUES (1, 1, 1), (2, 2, 0) EXCEPT SELECT id, size, edits FROM notes;
