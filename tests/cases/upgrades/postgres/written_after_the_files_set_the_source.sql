-- The files' own UPDATE of the source holds nothing up. The old release's later write to that column does.
-- hazard: writes_after_copy_lost
CREATE TABLE run (id int PRIMARY KEY, state text);
CREATE TABLE task (id int PRIMARY KEY, state text);
INSERT INTO run VALUES (1, 'done'), (2, 'done');
-- file
INSERT INTO task SELECT id, state FROM run;
UPDATE run SET state = 'moved';
DROP TABLE run;
-- both releases
UPDATE run SET state = 'again' WHERE id = 2;
-- waits for
UPDATE run SET state = 'moved' WHERE id = 2;
