-- A column goes only after the trigger that writes it. Another column does not wait for the trigger.
CREATE TABLE invite (id int PRIMARY KEY, sent date, note text NOT NULL);
CREATE FUNCTION stamp() RETURNS trigger LANGUAGE plpgsql AS $$ BEGIN NEW.sent := '2020-01-01'; RETURN NEW; END $$;
CREATE TRIGGER stamp BEFORE INSERT ON invite FOR EACH ROW EXECUTE FUNCTION stamp();
-- file
DROP TRIGGER stamp ON invite;
DROP FUNCTION stamp();
ALTER TABLE invite DROP COLUMN sent;
-- file
ALTER TABLE invite ADD COLUMN expires date;
