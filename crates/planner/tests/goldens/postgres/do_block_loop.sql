CREATE TABLE users (id bigint PRIMARY KEY, name text);
-- change
DO $$
DECLARE one record;
BEGIN
    FOR one IN SELECT tablename FROM pg_tables WHERE schemaname = 'public' AND tablename = 'users' LOOP
        EXECUTE format('COMMENT ON TABLE %I IS NULL', one.tablename);
    END LOOP;
END $$;
