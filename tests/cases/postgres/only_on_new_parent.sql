-- ONLY leaves the heirs and partitions of a table alone, also if the same file creates it.

CREATE TABLE users (id int PRIMARY KEY);

-- change
CREATE TABLE pets (id int, age int DEFAULT 1, name text);
CREATE TABLE cats (lives int) INHERITS (pets);
ALTER TABLE ONLY pets ALTER COLUMN id SET DEFAULT 7;
ALTER TABLE ONLY pets ALTER COLUMN age DROP DEFAULT;
ALTER TABLE ONLY pets ALTER COLUMN name SET STORAGE EXTERNAL;
CREATE TABLE visits (id int, note text) PARTITION BY RANGE (id);
CREATE TABLE visits_early PARTITION OF visits FOR VALUES FROM (0) TO (100);
ALTER TABLE ONLY visits ALTER COLUMN note SET STORAGE EXTERNAL;
ALTER TABLE ONLY visits ALTER COLUMN note SET DEFAULT 'none';

-- nowhere
SELECT 1 FROM pg_attribute WHERE attrelid = 'pets'::regclass AND attnum > 0 AND (atthasdef <> (attname = 'id') OR attstorage = 'x');
SELECT 1 FROM pg_attribute WHERE attrelid = 'cats'::regclass AND attnum > 0 AND (atthasdef <> (attname = 'age') OR attstorage = 'e');
SELECT 1 FROM pg_attribute WHERE attrelid = 'visits_early'::regclass AND attnum > 0 AND (atthasdef OR attstorage = 'e');
