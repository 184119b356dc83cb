-- No step waits for a trigger that it drops itself.
CREATE TABLE books (id integer PRIMARY KEY, title varchar(9));
INSERT INTO books VALUES (1, 'a');
CREATE TRIGGER note AFTER INSERT ON books BEGIN SELECT 1; END;
-- file
DROP TRIGGER note;
DROP TABLE books;
-- both releases
INSERT INTO books (id, title) VALUES (2, 'b');
