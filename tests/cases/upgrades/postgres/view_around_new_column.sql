-- A view that is dropped before a new column and created after it is exchanged at once.
CREATE TABLE person (id int NOT NULL PRIMARY KEY, a int NOT NULL, b int);
INSERT INTO person VALUES (1, 10, 100), (2, 20, 200);
CREATE VIEW ages AS SELECT id, a FROM person;
-- file
DROP VIEW ages;
-- file
ALTER TABLE person ADD COLUMN c int;
-- file
CREATE VIEW ages AS SELECT id, a, c FROM person;
-- both releases
SELECT id, a, c FROM ages;
