-- A default that neither release has goes again before the deployment.
-- hazard: default_changes
CREATE TABLE jobs (id int PRIMARY KEY, state varchar(10));
INSERT INTO jobs VALUES (1, 'a');
-- file
ALTER TABLE jobs ALTER state SET DEFAULT 'seed';
INSERT INTO jobs (id) VALUES (-1);
ALTER TABLE jobs ALTER state DROP DEFAULT;
