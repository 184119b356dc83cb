-- A document that is no valid jsonb, written after the comparison, stops the swap.
-- blocked later: fits jsonb
CREATE TABLE events (id int PRIMARY KEY, body json);
-- change
ALTER TABLE events ALTER body TYPE jsonb;
-- meanwhile
INSERT INTO events (id, body) VALUES (1, '"\u0000"');
