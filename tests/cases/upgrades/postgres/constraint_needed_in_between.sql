-- A constraint stays if a statement between its two files relies on it.
CREATE TABLE person (id int NOT NULL PRIMARY KEY, a int NOT NULL, b int);
INSERT INTO person VALUES (1, 10, 100), (2, 20, 200);
-- file
ALTER TABLE person ADD CONSTRAINT passing UNIQUE (a);
INSERT INTO person VALUES (3, 10, 300), (4, 40, 400) ON CONFLICT (a) DO NOTHING;
-- file
ALTER TABLE person DROP CONSTRAINT passing;
