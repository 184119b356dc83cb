-- The other column is judged by its old value, not by the one that the UPDATE gave it.
-- late rows: repeat
CREATE TABLE task (id int NOT NULL PRIMARY KEY, state int NOT NULL, note varchar(9) NOT NULL);
INSERT INTO task VALUES (1, 1, 'one'), (2, 1, 'two'), (3, 1, 'three');
-- file
UPDATE task SET state = 2, note = 'moved' WHERE state = '1';
-- both releases
UPDATE task SET state = 3 WHERE id = 1;
UPDATE task SET note = 'late' WHERE id = 2;
-- nowhere
SELECT * FROM task WHERE note <> CASE id WHEN 1 THEN 'one' ELSE 'moved' END OR state <> CASE id WHEN 1 THEN 3 ELSE 2 END;
