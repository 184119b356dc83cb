CREATE TABLE purchases (id integer PRIMARY KEY, tenant integer NOT NULL);
CREATE POLICY own ON purchases USING (tenant = 1);
INSERT INTO purchases VALUES (1, 1);
-- change
DROP POLICY own ON purchases;
ALTER TABLE purchases ALTER COLUMN tenant TYPE bigint;
CREATE POLICY own ON purchases USING (tenant = 1);
