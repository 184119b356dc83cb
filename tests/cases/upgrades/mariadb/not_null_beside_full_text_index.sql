-- The server rewrites a table with a full-text index only while writes wait.
-- refused: rewriting it would block writes
CREATE TABLE notes (id int NOT NULL PRIMARY KEY, title varchar(50), body text, FULLTEXT KEY search (body));
INSERT INTO notes VALUES (1, 'a', 'b');
-- file
ALTER TABLE notes MODIFY title varchar(50) NOT NULL;
