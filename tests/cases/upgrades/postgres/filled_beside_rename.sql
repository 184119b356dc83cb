-- A trigger fills a new column while another column of its table is renamed.
CREATE TABLE person (id int NOT NULL PRIMARY KEY, a int NOT NULL, b int);
INSERT INTO person VALUES (1, 10, 100), (2, 20, 200);
-- file
ALTER TABLE person RENAME COLUMN a TO age;
-- file
ALTER TABLE person ADD COLUMN c int;
UPDATE person SET c = b + 1;
ALTER TABLE person ALTER c SET NOT NULL;
-- both releases
INSERT INTO person (id, a, b) VALUES (3, 30, 300);
-- nowhere
SELECT id FROM person WHERE c IS DISTINCT FROM b + 1 OR age IS NULL;
