-- NULL is never accepted.
CREATE TABLE person (id int PRIMARY KEY, mail text NOT NULL);
INSERT INTO person VALUES (1, 'a');
-- file
ALTER TABLE person ALTER mail DROP NOT NULL;
-- file
ALTER TABLE person ADD CONSTRAINT reachable CHECK (mail IS NOT NULL);
