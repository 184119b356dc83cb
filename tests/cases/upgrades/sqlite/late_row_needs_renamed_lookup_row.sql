-- The finish asks, because a late row may refer to a name that the new release has changed.
-- late rows: keep
CREATE TABLE entry (id int NOT NULL PRIMARY KEY, author text NOT NULL);
INSERT INTO entry VALUES (1, 'bob');
-- file
CREATE TABLE person (id integer PRIMARY KEY, name text NOT NULL UNIQUE);
INSERT INTO person (name) SELECT DISTINCT author FROM entry;
-- both releases
UPDATE person SET name = 'robert';
INSERT INTO entry VALUES (2, 'bob');
-- nowhere
SELECT * FROM person WHERE name <> 'robert';
