-- A column of a domain with a check cannot be converted, so its values move to a new column.
CREATE DOMAIN seconds AS bigint CHECK (VALUE IS NULL OR VALUE BETWEEN 0 AND 86400);
CREATE TABLE probe (id int PRIMARY KEY, timeout seconds, pause seconds);
INSERT INTO probe VALUES (1, 5, 60);
-- file
ALTER TABLE probe ADD COLUMN timeout_seconds float;
UPDATE probe SET timeout_seconds = timeout;
ALTER TABLE probe DROP COLUMN timeout;
-- both releases
INSERT INTO probe (id, timeout) VALUES (2, 7);
INSERT INTO probe (id, timeout_seconds) VALUES (3, 0.5);
-- nowhere
SELECT 1 FROM probe WHERE timeout_seconds IS DISTINCT FROM (ARRAY[5, 7, 0.5])[id];
