CREATE SCHEMA other;
CREATE VIEW totals AS SELECT 1 AS total;
CREATE VIEW other.totals AS SELECT 2 AS total;
CREATE VIEW other.board AS SELECT total FROM other.totals;
-- change
DROP VIEW totals CASCADE;
