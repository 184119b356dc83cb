-- A job names tables that exist.
-- refused: there is no table public.persons
CREATE TABLE person (id int NOT NULL PRIMARY KEY, a int NOT NULL, b int);
INSERT INTO person VALUES (1, 10, 100), (2, 20, 200);
-- file
-- lockstep: job fill touches Persons
