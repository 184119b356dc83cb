CREATE TABLE tickets (id bigint PRIMARY KEY, state text, priority int);
CREATE INDEX tickets_by_state ON tickets (state);
INSERT INTO tickets VALUES (1, 'open', 3);
-- change
ALTER TABLE tickets RENAME COLUMN state TO status;
ALTER INDEX tickets_by_state RENAME TO tickets_by_status;
CREATE INDEX tickets_by_urgency ON tickets (status, priority);
ALTER TABLE tickets ALTER COLUMN priority SET NOT NULL;
ALTER TABLE tickets ADD CONSTRAINT has_status CHECK (status <> '');
COMMENT ON COLUMN tickets.status IS 'open or closed';
ANALYZE tickets;
