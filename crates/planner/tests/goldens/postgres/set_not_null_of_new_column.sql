CREATE TABLE users (id bigint PRIMARY KEY, name text NOT NULL);
INSERT INTO users VALUES (1, 'Ann');
-- change
ALTER TABLE users ADD COLUMN country text;
-- lockstep: backfill country = 'DE'
ALTER TABLE users ALTER COLUMN country SET NOT NULL;
-- plain
ALTER TABLE users ADD COLUMN country text;
UPDATE users SET country = 'DE';
ALTER TABLE users ALTER COLUMN country SET NOT NULL;
