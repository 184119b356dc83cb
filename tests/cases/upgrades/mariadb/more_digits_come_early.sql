-- The new release's values are never rounded to the old type.
-- hazard: widens_early
-- no hazard: rounded_until_finish
CREATE TABLE prices (id int PRIMARY KEY, amount decimal(10, 2) NOT NULL DEFAULT 1, weight float, seen datetime);
INSERT INTO prices VALUES (1, 1.25, 0.5, '2020-01-01');
-- file
ALTER TABLE prices MODIFY amount decimal(12, 4) NOT NULL DEFAULT 1;
ALTER TABLE prices MODIFY weight double, MODIFY seen datetime(3);
-- both releases
INSERT INTO prices (id, amount, weight, seen) VALUES (2, 0.0049, 0.123456789, '2020-01-01 00:00:00.125');
-- nowhere
SELECT * FROM prices WHERE id = 2 AND (amount <> 0.0049 OR weight <> 0.123456789 OR seen <> '2020-01-01 00:00:00.125');
