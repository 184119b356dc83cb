-- No release knows a trigger that one upgrade creates and drops. It is gone before the table that it writes.
CREATE TABLE books (id integer PRIMARY KEY, title text);
-- file
CREATE TABLE titles (title text);
CREATE TRIGGER note_title AFTER INSERT ON books BEGIN INSERT INTO titles VALUES (new.title); END;
-- file
DROP TABLE titles;
DROP TRIGGER note_title;
-- both releases
INSERT INTO books VALUES (1, 'a');
