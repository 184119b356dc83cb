-- Batches reach the last row, however the database prints floats.

CREATE TABLE points (x float8 PRIMARY KEY, size int);
INSERT INTO points VALUES (0.1, 1), (0.30000000000000004, 2);
-- administrator: DO $$ BEGIN EXECUTE format('ALTER DATABASE %I SET extra_float_digits = 0', current_database()); END $$;

-- change
ALTER TABLE points ADD COLUMN token uuid DEFAULT gen_random_uuid();

-- nowhere
SELECT 1 FROM points WHERE token IS NULL;
