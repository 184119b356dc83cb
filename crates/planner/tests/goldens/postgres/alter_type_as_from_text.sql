CREATE TABLE parts (id int PRIMARY KEY, size text);
INSERT INTO parts VALUES (1, '12'), (2, NULL);
-- change
-- lockstep: as mm using size::int back mm::text
ALTER TABLE parts ALTER COLUMN size TYPE int USING size::int;
-- plain
ALTER TABLE parts ALTER COLUMN size TYPE int USING size::int;
ALTER TABLE parts RENAME COLUMN size TO mm;
