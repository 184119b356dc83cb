CREATE DOMAIN payload AS jsonb CHECK (VALUE IS NULL OR VALUE -> 'value' IS NOT NULL);
CREATE TABLE events (id bigint PRIMARY KEY, body payload);
INSERT INTO events (id) VALUES (1), (2);
-- change
ALTER TABLE events DROP COLUMN body;
