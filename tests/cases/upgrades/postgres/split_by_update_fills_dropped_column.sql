-- The value that the new release's rows get in the dropped column is no write of the old release.
-- late rows: no question
CREATE TABLE person (id int PRIMARY KEY, name varchar(40) NOT NULL);
INSERT INTO person VALUES (1, 'Ada Lovelace');
-- file
ALTER TABLE person ADD first varchar(20), ADD last varchar(20);
UPDATE person SET first = split_part(name, ' ', 1), last = split_part(name, ' ', 2);
-- lockstep: backfill name = first || ' ' || last
ALTER TABLE person DROP name;
-- both releases
INSERT INTO person (id, first, last) VALUES (2, 'Mary Ann', 'Evans');
UPDATE person SET last = 'King' WHERE id = 1;
INSERT INTO person (id, first, last) SELECT 2 + count(*), 'Seen', 'Both' FROM person WHERE name IN ('Mary Ann Evans', 'Ada King');
-- nowhere
SELECT * FROM person WHERE (id, first, last) NOT IN ((1, 'Ada', 'King'), (2, 'Mary Ann', 'Evans'), (4, 'Seen', 'Both'));
