-- The new release works with both types, so the swap follows the deployment.
CREATE TABLE person (id int NOT NULL PRIMARY KEY, a int NOT NULL, b int);
INSERT INTO person VALUES (1, 10, 100), (2, 20, 200);
-- file
-- lockstep: compatible
ALTER TABLE person MODIFY b decimal(20, 2);
-- both releases
INSERT INTO person VALUES (3, 30, 300);
