-- A unique index cannot wait for the deployment.
-- refused: the directive `run` does not apply
CREATE TABLE users (id int PRIMARY KEY, mail text);
-- file
-- lockstep: run after
CREATE UNIQUE INDEX by_mail ON users (mail);
