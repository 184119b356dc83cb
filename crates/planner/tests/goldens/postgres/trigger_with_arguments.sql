CREATE TABLE notes (id bigint PRIMARY KEY, body text);
CREATE FUNCTION checked() RETURNS trigger LANGUAGE plpgsql AS $$ BEGIN ASSERT TG_ARGV[1] = 'pg_catalog.english'; RETURN NEW; END $$;
-- change
CREATE TRIGGER searchable BEFORE INSERT OR UPDATE ON notes FOR EACH ROW EXECUTE FUNCTION checked(words, 'pg_catalog.english', body);
