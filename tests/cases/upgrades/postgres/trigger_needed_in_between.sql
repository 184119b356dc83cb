-- A trigger that fires for a statement of the files is created.
-- no hazard: superseded
CREATE TABLE users (id int PRIMARY KEY, name text);
-- file
CREATE FUNCTION shout() RETURNS trigger LANGUAGE plpgsql AS $$ BEGIN NEW.name := upper(NEW.name); RETURN NEW; END $$;
CREATE TRIGGER loud BEFORE INSERT ON users FOR EACH ROW EXECUTE FUNCTION shout();
INSERT INTO users VALUES (1, 'a');
-- file
DROP TRIGGER loud ON users;
