-- Both new unique constraints are there before the old one goes.
CREATE TABLE person (id int NOT NULL PRIMARY KEY, a int NOT NULL, b int);
INSERT INTO person VALUES (1, 10, 100), (2, 20, 200);
ALTER TABLE person ADD CONSTRAINT old_key UNIQUE (a, b);
-- file
ALTER TABLE person DROP CONSTRAINT old_key;
ALTER TABLE person ADD CONSTRAINT new_key UNIQUE (id, b);
ALTER TABLE person ADD CONSTRAINT second_key UNIQUE (id, a);
