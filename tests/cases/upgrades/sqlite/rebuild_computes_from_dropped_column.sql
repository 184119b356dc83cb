-- The finish waits for the old release's row, although its value equals the placeholder.
CREATE TABLE tasks (id integer PRIMARY KEY, done boolean NOT NULL);
INSERT INTO tasks VALUES (1, 1);
-- file
CREATE TABLE tasks_2 (id integer PRIMARY KEY, state text);
INSERT INTO tasks_2 (id, state) SELECT id, CASE WHEN done THEN 'done' ELSE 'open' END FROM tasks;
DROP TABLE tasks;
ALTER TABLE tasks_2 RENAME TO tasks;
-- both releases
INSERT INTO tasks (id, done) VALUES (2, 0);
INSERT INTO tasks (id, state) VALUES (3, 'stuck');
-- waits for
UPDATE tasks SET state = 'open' WHERE state IS NULL;
-- nowhere
SELECT 1 WHERE (SELECT group_concat(state) FROM tasks) IS NOT 'done,open,stuck';
