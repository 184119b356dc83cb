-- No step accepts a row that both schemas reject.
CREATE TABLE person (id int PRIMARY KEY, mail text NOT NULL);
INSERT INTO person VALUES (1, 'a');
-- file
ALTER TABLE person ALTER mail DROP NOT NULL;
ALTER TABLE person ADD phone text;
ALTER TABLE person ADD CONSTRAINT reachable CHECK (mail IS NOT NULL OR phone IS NOT NULL);
-- both releases
INSERT INTO person (id, phone) VALUES (2, '1');
