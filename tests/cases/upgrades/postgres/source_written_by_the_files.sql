-- The files write the source between its copy and its drop. A digest would take that for a client's write, so the copy waits.
-- gap: needs_late_step
CREATE TABLE run (id int PRIMARY KEY, state text);
CREATE TABLE task (id int PRIMARY KEY, state text);
INSERT INTO run VALUES (1, 'done'), (2, 'done');
-- file
INSERT INTO task SELECT id, state FROM run;
UPDATE run SET state = 'moved';
DROP TABLE run;
