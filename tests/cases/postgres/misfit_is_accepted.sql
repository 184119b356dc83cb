-- The old release writes values that the new column cannot hold, and corrects them. No write fails.
-- hazard: gets NULL, and the change waits
CREATE TABLE payments (id int PRIMARY KEY, cents int NOT NULL, note text);
INSERT INTO payments VALUES (1, 125), (2, 250);
-- change
-- lockstep: as euros using (cents / 100.0) back (euros * 100)::int
ALTER TABLE payments ALTER COLUMN cents TYPE numeric(8, 2);
-- meanwhile
INSERT INTO payments (id, cents) VALUES (3, 200000000);
UPDATE payments SET cents = 300000000 WHERE id = 2;
UPDATE payments SET note = 'too much' WHERE id > 1;
UPDATE payments SET cents = cents / 1000 WHERE id = 2;
UPDATE payments SET euros = 7 WHERE id = 3 AND cents = 200000000;
-- nowhere
SELECT id FROM payments WHERE (id, euros) NOT IN ((1, 1.25), (2, 3000), (3, 7));
-- back
SELECT id FROM payments WHERE (id, cents) NOT IN ((1, 125), (2, 300000), (3, 700));
