-- The file's time zone says what its timestamps mean.
-- hazard: zone_changes_later
CREATE TABLE visit (id int PRIMARY KEY, at timestamp);
INSERT INTO visit VALUES (1, '2020-01-01 12:00');
-- file
SET timezone = 'Asia/Tokyo';
ALTER TABLE visit ALTER COLUMN at TYPE timestamptz;
-- both releases
INSERT INTO visit VALUES (2, '2020-01-01 12:00');
-- nowhere
SELECT 1 FROM visit WHERE at <> '2020-01-01 03:00+00';
