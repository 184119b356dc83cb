-- A new trigger or cast changes what the statements of the running release do.
-- hazard: every client's writes to `public.items` fire the trigger
-- hazard: every client's writes to `public.notes` fire the trigger
-- hazard: the server may apply this cast

CREATE TABLE items (id int PRIMARY KEY);
CREATE TABLE notes (id int PRIMARY KEY);
CREATE TYPE mood AS ENUM ('sad');
CREATE FUNCTION swallow() RETURNS trigger LANGUAGE plpgsql AS $$ BEGIN RETURN NULL; END $$;
CREATE TRIGGER swallow BEFORE INSERT ON notes FOR EACH ROW EXECUTE FUNCTION swallow();
ALTER TABLE notes DISABLE TRIGGER swallow;

-- change
CREATE TRIGGER swallow BEFORE INSERT ON items FOR EACH ROW EXECUTE FUNCTION swallow();
ALTER TABLE notes ENABLE TRIGGER swallow;
CREATE CAST (text AS mood) WITH INOUT AS IMPLICIT;
