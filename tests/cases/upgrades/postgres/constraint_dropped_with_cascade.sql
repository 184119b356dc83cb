-- CASCADE has no effect on a check or a foreign key.
CREATE TABLE teams (id int PRIMARY KEY);
CREATE TABLE users (id int PRIMARY KEY CONSTRAINT positive CHECK (id > 0), team int CONSTRAINT known REFERENCES teams);
INSERT INTO users VALUES (1, NULL);
-- file
ALTER TABLE users DROP CONSTRAINT positive CASCADE, DROP CONSTRAINT known CASCADE;
