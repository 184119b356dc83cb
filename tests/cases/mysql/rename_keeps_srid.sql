-- A renamed column keeps its spatial reference system, also through a rollback.
CREATE TABLE places (id int PRIMARY KEY, spot point SRID 4326);
INSERT INTO places VALUES (1, ST_SRID(point(1, 2), 4326));
-- change
ALTER TABLE places RENAME COLUMN spot TO location;
-- nowhere
SELECT 1 FROM information_schema.COLUMNS WHERE TABLE_SCHEMA = DATABASE() AND DATA_TYPE = 'point' AND NOT SRS_ID <=> 4326;
-- back
SELECT 1 FROM information_schema.COLUMNS WHERE TABLE_SCHEMA = DATABASE() AND DATA_TYPE = 'point' AND NOT SRS_ID <=> 4326;
