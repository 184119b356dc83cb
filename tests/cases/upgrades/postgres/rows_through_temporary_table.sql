-- Data statements may use WITH, and share a temporary table.
CREATE TABLE task (id int PRIMARY KEY, title text, position int);
INSERT INTO task VALUES (1, 'a', NULL), (2, 'a', NULL), (5, 'b', NULL);
-- file
CREATE TEMP TABLE doubles AS SELECT max(id) AS id FROM task GROUP BY title HAVING count(*) > 1;
DELETE FROM task WHERE id IN (SELECT id FROM doubles);
DROP TABLE doubles;
-- file
WITH ranked AS (SELECT id, row_number() OVER (ORDER BY id) AS rank FROM task)
UPDATE task SET position = rank FROM ranked WHERE ranked.id = task.id;
