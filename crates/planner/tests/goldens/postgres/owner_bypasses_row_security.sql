CREATE TABLE users (id bigint PRIMARY KEY, name text NOT NULL);
INSERT INTO users VALUES (1, 'Ann');
ALTER TABLE users ENABLE ROW LEVEL SECURITY;
CREATE FUNCTION known() RETURNS bigint LANGUAGE sql SECURITY DEFINER AS $$ SELECT 1::bigint $$;
-- since: 15
-- change
CREATE VIEW names AS SELECT name FROM users;
CREATE VIEW own_names WITH (security_invoker = true) AS SELECT name FROM users;
CREATE MATERIALIZED VIEW counted AS SELECT count(*) AS number FROM users;
CREATE FUNCTION total() RETURNS bigint LANGUAGE sql SECURITY DEFINER AS $$ SELECT count(*) FROM public.users $$;
CREATE OR REPLACE FUNCTION known() RETURNS bigint LANGUAGE sql SECURITY DEFINER AS $$ SELECT 2::bigint $$;
