-- A trigger and a function that neither release has are never created.
-- steps: 1
CREATE TABLE users (id int PRIMARY KEY, name text);
-- file
CREATE FUNCTION shout() RETURNS trigger LANGUAGE plpgsql AS $$ BEGIN NEW.name := upper(NEW.name); RETURN NEW; END $$;
CREATE TRIGGER loud BEFORE INSERT ON users FOR EACH ROW EXECUTE FUNCTION shout();
ALTER TABLE users ADD url text;
-- file
DROP TRIGGER loud ON users;
DROP FUNCTION shout();
-- both releases
INSERT INTO users VALUES (1, 'a');
-- nowhere
SELECT * FROM users WHERE name <> 'a';
