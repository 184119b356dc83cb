-- Required columns get wider and optional, in one statement or in two. NULL is allowed before the deployment.
-- hazard: widens_early
-- no hazard: wider_after_drop
CREATE TABLE readings (id int NOT NULL PRIMARY KEY, level float NOT NULL);
CREATE TABLE notes (id int NOT NULL PRIMARY KEY, body varchar(20) NOT NULL);
INSERT INTO readings VALUES (1, 0.5);
INSERT INTO notes VALUES (1, 'a');
-- file
ALTER TABLE readings MODIFY level double NOT NULL;
ALTER TABLE notes MODIFY body text NULL;
-- file
ALTER TABLE readings MODIFY level double NULL;
-- both releases
INSERT INTO readings VALUES (2, NULL);
INSERT INTO notes VALUES (2, NULL);
