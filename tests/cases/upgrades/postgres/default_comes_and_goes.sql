-- A default that neither release has is never set.
-- hazard: superseded
CREATE TABLE jobs (id int PRIMARY KEY, state text NOT NULL);
INSERT INTO jobs VALUES (1, 'a');
-- file
ALTER TABLE jobs ALTER state SET DEFAULT 'a';
-- file
ALTER TABLE jobs ADD note text;
ALTER TABLE jobs ALTER state DROP DEFAULT;
