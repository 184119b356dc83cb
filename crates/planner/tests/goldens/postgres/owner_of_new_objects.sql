CREATE TABLE users (id bigint PRIMARY KEY, name text NOT NULL);
ALTER TABLE users OWNER TO shop_owner;
INSERT INTO users VALUES (1, 'Ann');
-- change
CREATE TABLE notes (id bigserial PRIMARY KEY);
CREATE VIEW names AS SELECT name FROM users;
CREATE MATERIALIZED VIEW counted AS SELECT count(*) AS number FROM users;
CREATE FUNCTION above(low int) RETURNS bigint LANGUAGE sql SECURITY DEFINER AS $$ SELECT count(*) FROM public.users WHERE id > low $$;
CREATE DOMAIN amount AS integer;
CREATE SCHEMA reports;
ALTER TABLE notes OWNER TO shop_owner;
ALTER SEQUENCE notes_id_seq OWNER TO shop_owner;
ALTER TABLE names OWNER TO shop_owner;
ALTER MATERIALIZED VIEW counted OWNER TO shop_owner;
ALTER FUNCTION above(integer) OWNER TO shop_owner;
ALTER DOMAIN amount OWNER TO shop_owner;
ALTER SCHEMA reports OWNER TO shop_owner;
