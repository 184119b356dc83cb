CREATE TABLE users (id bigint PRIMARY KEY, name text);
CREATE FUNCTION empty(name text) RETURNS void LANGUAGE plpgsql AS $$ BEGIN EXECUTE 'TRUNCATE ' || name; END $$;
CREATE FUNCTION tidy() RETURNS void LANGUAGE plpgsql AS $$ BEGIN PERFORM empty('users'); END $$;
-- change
SELECT tidy();
