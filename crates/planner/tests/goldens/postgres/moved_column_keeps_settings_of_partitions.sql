CREATE TABLE parts (id bigint, lot int, width integer, PRIMARY KEY (id, lot)) PARTITION BY LIST (lot);
CREATE TABLE parts_all PARTITION OF parts DEFAULT;
GRANT SELECT (width) ON parts_all TO PUBLIC;
COMMENT ON COLUMN parts_all.width IS 'in millimetres';
ALTER TABLE parts_all ALTER COLUMN width SET STATISTICS 500;
INSERT INTO parts VALUES (1, 1, 10);
-- change
ALTER TABLE parts ALTER COLUMN width TYPE bigint;
