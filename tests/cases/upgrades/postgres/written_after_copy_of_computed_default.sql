-- A new row may have a value of its own in a copied column whose default is computed.
CREATE TABLE person (id int PRIMARY KEY, joined date DEFAULT CURRENT_DATE);
INSERT INTO person VALUES (1, '2020-01-01');
-- file
CREATE TABLE member (id int PRIMARY KEY, joined date);
INSERT INTO member SELECT id, joined FROM person;
ALTER TABLE person DROP COLUMN joined;
-- both releases
INSERT INTO person VALUES (2, '2021-01-01');
-- waits for
DELETE FROM person WHERE id = 2;
