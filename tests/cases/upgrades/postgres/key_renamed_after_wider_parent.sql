-- The swap of the parent's key names the foreign key, so its rename waits for the swap.
CREATE TABLE team (id serial PRIMARY KEY);
CREATE TABLE person (id int PRIMARY KEY, team_id int CONSTRAINT old_key REFERENCES team);
INSERT INTO team VALUES (1);
INSERT INTO person VALUES (1, 1);
-- file
ALTER TABLE team ALTER id TYPE bigint;
ALTER SEQUENCE team_id_seq AS bigint;
ALTER TABLE person RENAME CONSTRAINT old_key TO new_key;
