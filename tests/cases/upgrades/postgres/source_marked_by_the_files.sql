-- The files note each row's new key in the source, after its digest was taken. That is no write of a client, and the drop does not wait.
-- hazard: writes_after_copy_lost
CREATE TABLE run (id int PRIMARY KEY, state text);
CREATE TABLE task (id serial PRIMARY KEY, state text);
INSERT INTO run VALUES (1, 'done');
-- file
ALTER TABLE run ADD task_id int;
INSERT INTO task (id, state) SELECT coalesce(task_id, id + 10), state FROM run;
UPDATE run SET task_id = (SELECT max(id) FROM task WHERE task.state = run.state);
DROP TABLE run;
-- nowhere
SELECT 1 FROM task WHERE id <> 11;
