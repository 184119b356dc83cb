-- Triggers fire in the order of their names: one that comes last could change one of two columns only.
-- refused: does not fire between the triggers that keep two columns in sync
CREATE FUNCTION adjust() RETURNS trigger LANGUAGE plpgsql AS $$ BEGIN NEW.amount := abs(NEW.amount); RETURN NEW; END $$;
CREATE TABLE acc (id serial PRIMARY KEY, amount int NOT NULL);
CREATE TRIGGER "überprüfen" BEFORE INSERT OR UPDATE ON acc FOR EACH ROW EXECUTE FUNCTION adjust();
-- change
ALTER TABLE acc ALTER COLUMN amount TYPE bigint;
