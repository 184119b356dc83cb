-- A new column is filled from a column of another table that is dropped, and again for the rows that the old release has inserted.
-- hazard: null_until_refilled
CREATE TABLE person (id int NOT NULL PRIMARY KEY, a int NOT NULL, b int);
INSERT INTO person VALUES (1, 10, 100), (2, 20, 200);
CREATE TABLE visit (id int PRIMARY KEY, person_id int);
INSERT INTO visit VALUES (1, 1);
-- file
ALTER TABLE visit ADD COLUMN a int;
UPDATE visit SET a = person.a FROM person WHERE person.id = visit.person_id;
ALTER TABLE person DROP COLUMN a;
-- both releases
INSERT INTO visit (id, person_id) VALUES (2, 2);
INSERT INTO visit (id, person_id, a) VALUES (3, 2, 7);
-- nowhere
SELECT 1 WHERE (SELECT string_agg(a::text, ' ' ORDER BY id) FROM visit) IS DISTINCT FROM '10 20 7';
