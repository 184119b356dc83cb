-- A rule fires for a backfill as a trigger does.
-- hazard: rule logged of public.items
CREATE TABLE items (id int PRIMARY KEY);
CREATE TABLE log (id int);
CREATE RULE logged AS ON UPDATE TO items DO ALSO INSERT INTO log VALUES (NEW.id);
-- change
ALTER TABLE items ADD token uuid DEFAULT gen_random_uuid();
