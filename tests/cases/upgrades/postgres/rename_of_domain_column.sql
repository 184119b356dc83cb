-- A column whose domain has a check gets another name.
CREATE DOMAIN filled AS text CHECK (VALUE <> '');
CREATE TABLE person (id int PRIMARY KEY, mail filled);
INSERT INTO person VALUES (1, 'a');
-- file
ALTER TABLE person RENAME COLUMN mail TO email;
-- both releases
INSERT INTO person (id, mail) VALUES (2, 'old');
INSERT INTO person (id, email) VALUES (3, 'new');
-- nowhere
SELECT 1 FROM person WHERE email IS NULL;
