-- The files insert into the source between its copy and its drop, so the copy waits.
-- gap: needs_late_step
CREATE TABLE run (id integer PRIMARY KEY, state text);
CREATE TABLE task (id integer PRIMARY KEY, state text);
INSERT INTO run VALUES (1, 'done');
-- file
INSERT INTO task SELECT id, state FROM run;
INSERT INTO run VALUES (2, 'moved');
DROP TABLE run;
