-- No step accepts a row that both schemas reject.
-- no hazard: check_comes_late
CREATE TABLE person (id int PRIMARY KEY, mail varchar(40) NOT NULL, phone varchar(40));
INSERT INTO person VALUES (1, 'a', NULL);
-- file
ALTER TABLE person MODIFY mail varchar(40) NULL;
ALTER TABLE person ADD CONSTRAINT reachable CHECK (mail IS NOT NULL OR phone IS NOT NULL);
-- both releases
INSERT INTO person (id, phone) VALUES (2, '1');
