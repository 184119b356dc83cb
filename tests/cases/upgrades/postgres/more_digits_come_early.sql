-- The new release's values are never rounded to the old type.
-- hazard: widens_early
-- no hazard: rounded_until_finish
CREATE TABLE prices (id int PRIMARY KEY, amount numeric(10, 2) NOT NULL DEFAULT 1, weight real, seen timestamp(0));
INSERT INTO prices VALUES (1, 1.25, 0.5, '2020-01-01');
-- file
ALTER TABLE prices ALTER amount TYPE numeric(12, 4);
ALTER TABLE prices ALTER weight TYPE double precision, ALTER seen TYPE timestamp(3);
-- both releases
INSERT INTO prices (id, amount, weight, seen) VALUES (2, 0.0049, 0.123456789, '2020-01-01 00:00:00.125');
-- nowhere
SELECT * FROM prices WHERE id = 2 AND (amount <> 0.0049 OR weight <> 0.123456789 OR seen <> '2020-01-01 00:00:00.125');
