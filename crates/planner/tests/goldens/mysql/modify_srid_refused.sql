CREATE TABLE places (id int PRIMARY KEY, spot point SRID 4326);
-- change
ALTER TABLE places MODIFY spot point COMMENT 'where it is';
