-- The default and NOT NULL are dropped around a wider type, and set again: only the type changes.
CREATE TABLE post (id int PRIMARY KEY, title varchar(50) NOT NULL DEFAULT 'none');
INSERT INTO post VALUES (1, 'a');
-- file
ALTER TABLE post ALTER COLUMN title DROP DEFAULT;
ALTER TABLE post ALTER COLUMN title DROP NOT NULL;
ALTER TABLE post ALTER COLUMN title TYPE text USING (title::text);
ALTER TABLE post ALTER COLUMN title SET DEFAULT 'none';
ALTER TABLE post ALTER COLUMN title SET NOT NULL;
