-- The swap waits for the old release, because the view changes with it. The plan says that values keep the old precision until then.
-- hazard: rounded_until_finish
CREATE TABLE prices (id int PRIMARY KEY, amount numeric(8, 2));
CREATE VIEW amounts AS SELECT amount FROM prices;
INSERT INTO prices VALUES (1, 1.25);
-- file
DROP VIEW amounts;
ALTER TABLE prices ALTER amount TYPE numeric(12, 4);
CREATE VIEW amounts AS SELECT amount FROM prices;
