-- A late row gets the value of whichever UPDATE finds it now, although the other one has written it.
-- late rows: repeat
-- late rows: repeat
CREATE TABLE task (id int NOT NULL PRIMARY KEY, kind varchar(9) NOT NULL, priority int NOT NULL);
INSERT INTO task VALUES (1, 'bug', 0), (2, 'wish', 0), (3, 'wish', 0), (4, 'wish', 0), (5, 'bug', 0), (6, 'bug', 5);
-- file
UPDATE task SET priority = 1 WHERE kind = 'bug' AND priority <> '5';
UPDATE task SET priority = 2 WHERE kind = 'wish';
-- both releases
UPDATE task SET kind = 'wish' WHERE id = 1;
UPDATE task SET kind = 'bug' WHERE id = 2;
UPDATE task SET kind = 'other' WHERE id = 3;
-- nowhere
SELECT * FROM task WHERE priority <> CASE id WHEN 1 THEN 2 WHEN 2 THEN 1 WHEN 3 THEN 0 WHEN 4 THEN 2 WHEN 5 THEN 1 ELSE 5 END;
