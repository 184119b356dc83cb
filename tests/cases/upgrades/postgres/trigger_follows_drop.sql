-- A trigger stops using a column before that is dropped.
CREATE TABLE person (id int PRIMARY KEY, name text, fax text, search text);
CREATE FUNCTION fill() RETURNS trigger LANGUAGE plpgsql AS $$ BEGIN NEW.search := concat(NEW.name, NEW.fax); RETURN NEW; END $$;
CREATE TRIGGER fill BEFORE INSERT ON person FOR EACH ROW EXECUTE FUNCTION fill();
INSERT INTO person VALUES (1, 'a', '1');
-- file
ALTER TABLE person DROP COLUMN fax;
CREATE OR REPLACE FUNCTION fill() RETURNS trigger LANGUAGE plpgsql AS $$ BEGIN NEW.search := NEW.name; RETURN NEW; END $$;
-- both releases
INSERT INTO person (id, name, fax) VALUES (2, 'b', '2');
-- nowhere
SELECT 1 FROM person WHERE id = 2 AND search <> 'b';
