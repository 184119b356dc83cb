-- Neither row is converted again, or back.
-- late rows: keep
CREATE TABLE sale (id int NOT NULL PRIMARY KEY, state text NOT NULL, cents int NOT NULL);
INSERT INTO sale VALUES (1, 'open', 1), (2, 'open', 2);
-- file
UPDATE sale SET state = 'pending', cents = cents * 100 WHERE state = 'open';
-- both releases
UPDATE sale SET cents = cents + 1 WHERE id = 1;
UPDATE sale SET state = 'done' WHERE id = 2;
-- nowhere
SELECT * FROM sale WHERE cents NOT IN (101, 200);
