CREATE TABLE flags (id int PRIMARY KEY, state int DEFAULT 0);
INSERT INTO flags VALUES (1, 0), (2, 1);
-- change
ALTER TABLE flags ALTER state DROP DEFAULT;
-- lockstep: as is_on using state <> 0 back is_on::int
ALTER TABLE flags ALTER state TYPE boolean USING state <> 0;
ALTER TABLE flags ALTER state SET DEFAULT false;
-- plain
ALTER TABLE flags ALTER state DROP DEFAULT, ALTER state TYPE boolean USING state <> 0, ALTER state SET DEFAULT false;
ALTER TABLE flags RENAME state TO is_on;
