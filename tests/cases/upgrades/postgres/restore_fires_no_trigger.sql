-- The trigger's column is in the journal, and a rollback restores it without the trigger.
-- no hazard: irreversible
CREATE TABLE users (id int PRIMARY KEY, mail text, version int NOT NULL DEFAULT 1);
CREATE FUNCTION bump() RETURNS trigger LANGUAGE plpgsql AS $$ BEGIN NEW.version := OLD.version + 1; RETURN NEW; END $$;
CREATE TRIGGER bump BEFORE UPDATE ON users FOR EACH ROW EXECUTE FUNCTION bump();
INSERT INTO users VALUES (1, 'A');
-- file
UPDATE users SET mail = lower(mail);
