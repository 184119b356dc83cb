-- The new release leaves an empty text in the dropped column. No lookup row is made of it.
-- late rows: repeat
-- late rows: keep
CREATE TABLE entry (id int NOT NULL PRIMARY KEY, author varchar(20) NOT NULL);
INSERT INTO entry VALUES (1, 'ann');
-- file
CREATE TABLE person (name varchar(20) NOT NULL PRIMARY KEY);
INSERT INTO person (name) SELECT DISTINCT author FROM entry;
ALTER TABLE entry DROP COLUMN author;
-- both releases
INSERT INTO entry (id) VALUES (2);
INSERT INTO entry VALUES (3, 'bob');
-- nowhere
SELECT 1 FROM entry WHERE (SELECT group_concat(name ORDER BY name) FROM person) <> 'ann,bob';
