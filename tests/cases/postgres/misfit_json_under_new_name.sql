-- A document that is no valid jsonb is not lost under a new name.
-- blocked later: fits jsonb
CREATE TABLE events (id int PRIMARY KEY, body json NOT NULL);
-- change
-- lockstep: as payload using body::jsonb back payload::json
ALTER TABLE events ALTER body TYPE jsonb;
-- meanwhile
INSERT INTO events (id, body) VALUES (1, '"\u0000"');
