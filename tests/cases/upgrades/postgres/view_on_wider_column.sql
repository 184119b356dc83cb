-- The swap comes before the deployment, because the view has the type of the column.
-- hazard: widens_early
CREATE TABLE file (id int PRIMARY KEY, size int NOT NULL);
INSERT INTO file VALUES (1, 5);
-- file
ALTER TABLE file ALTER size TYPE bigint;
CREATE VIEW sizes AS SELECT * FROM file;
-- both releases
INSERT INTO file VALUES (2, 5000000000);
-- nowhere
SELECT 1 FROM sizes HAVING sum(size) <> 5000000005;
