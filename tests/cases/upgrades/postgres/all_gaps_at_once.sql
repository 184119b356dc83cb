-- Two things that no order can solve are both named.
-- gap: name_still_in_use
-- gap: types_differ
CREATE TABLE person (id int NOT NULL PRIMARY KEY, a int NOT NULL, b int);
INSERT INTO person VALUES (1, 10, 100), (2, 20, 200);
CREATE TABLE flag (id int PRIMARY KEY, state int);
INSERT INTO flag VALUES (1, 1);
-- file
ALTER TABLE person RENAME COLUMN b TO old_b;
ALTER TABLE person ADD COLUMN b text;
-- file
ALTER TABLE flag ALTER COLUMN state TYPE text;
