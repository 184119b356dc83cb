-- A row that a client in another session time zone writes while the change runs means the same instant as all others.
-- refused: time zone

-- administrator: DO $$ BEGIN EXECUTE format('ALTER DATABASE %I SET timezone = ''Europe/Berlin''', current_database()); END $$;
SET timezone = 'Europe/Berlin';
CREATE TABLE pings (id int PRIMARY KEY, at timestamp);
INSERT INTO pings VALUES (1, '2024-01-15 12:00');

-- change
ALTER TABLE pings ALTER COLUMN at TYPE timestamptz;

-- meanwhile
SET timezone = 'America/New_York'; INSERT INTO pings SELECT max(id) + 1, '2024-01-15 12:00' FROM pings;
