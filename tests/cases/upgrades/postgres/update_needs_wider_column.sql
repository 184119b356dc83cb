-- The swap comes before the deployment, because the UPDATE needs the room.
-- hazard: widens_early
CREATE TABLE file (id int PRIMARY KEY, size int NOT NULL);
INSERT INTO file VALUES (1, 5), (2, 3000000);
-- file
ALTER TABLE file ALTER size TYPE bigint;
-- lockstep: run before
UPDATE file SET size = size * 1024;
-- both releases
INSERT INTO file VALUES (3, 5000000000);
-- nowhere
SELECT * FROM file WHERE id = 2 AND size <> 3072000000;
