-- A new column is filled from a column of another table. Its drop waits for the rows that the old release has inserted since.
-- hazard: writes_after_copy_lost
-- no hazard: null_until_refilled
CREATE TABLE person (id int NOT NULL PRIMARY KEY, a int, b int);
INSERT INTO person VALUES (1, 10, 100), (2, 20, 200);
CREATE TABLE visit (id int NOT NULL PRIMARY KEY, person_id int);
INSERT INTO visit VALUES (1, 1);
-- file
ALTER TABLE visit ADD COLUMN a int;
UPDATE visit SET a = person.a FROM person WHERE person.id = visit.person_id;
ALTER TABLE person DROP COLUMN a;
-- both releases
UPDATE visit SET a = NULL WHERE id = 1;
INSERT INTO visit (id, person_id) VALUES (2, 2);
INSERT INTO visit (id, person_id, a) VALUES (3, 2, 7);
-- waits for
UPDATE visit SET a = 20 WHERE id = 2;
-- nowhere
SELECT 1 FROM visit WHERE coalesce(a, 0) <> CASE id WHEN 1 THEN 0 WHEN 2 THEN 20 ELSE 7 END;
