-- No trigger fills two columns. The old release's new row is migrated, and the new release's NULLs stay.
-- hazard: writes_after_copy_lost
-- late rows: repeat
-- late rows: keep
CREATE TABLE person (id int PRIMARY KEY, name text);
INSERT INTO person VALUES (1, 'a b');
-- file
ALTER TABLE person ADD first text, ADD last text;
UPDATE person SET first = split_part(name, ' ', 1), last = split_part(name, ' ', 2);
ALTER TABLE person DROP name;
-- both releases
UPDATE person SET first = NULL, last = NULL WHERE id = 1;
INSERT INTO person (id, name) VALUES (2, 'c d');
-- nowhere
SELECT 1 FROM person WHERE (first IS NULL) <> (id = 1);
