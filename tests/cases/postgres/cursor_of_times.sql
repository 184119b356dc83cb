-- The same for times and intervals. India's IST would be read as Israel's.

CREATE TABLE points (at timestamptz, span interval, PRIMARY KEY (at, span));
INSERT INTO points VALUES ('2020-03-02 10:00+00', '-1 day -2 hours'), ('2020-03-02 10:00+00', '-1 day +2 hours');
-- administrator: DO $$ BEGIN EXECUTE format('ALTER DATABASE %I SET DateStyle = SQL, DMY', current_database()); END $$;
-- administrator: DO $$ BEGIN EXECUTE format('ALTER DATABASE %I SET IntervalStyle = sql_standard', current_database()); END $$;
-- administrator: DO $$ BEGIN EXECUTE format('ALTER DATABASE %I SET TimeZone = %L', current_database(), 'Asia/Kolkata'); END $$;

-- change
ALTER TABLE points ADD COLUMN token uuid DEFAULT gen_random_uuid();

-- nowhere
SELECT 1 FROM points WHERE token IS NULL;
