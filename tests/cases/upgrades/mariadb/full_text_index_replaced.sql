-- The cause is the build, not the name.
-- refused: building a FULLTEXT or SPATIAL index blocks writes
CREATE TABLE notes (id int NOT NULL PRIMARY KEY, title varchar(50), body text, FULLTEXT KEY search (body));
INSERT INTO notes VALUES (1, 'a', 'b');
-- file
ALTER TABLE notes DROP INDEX search, ADD FULLTEXT KEY search (title, body);
