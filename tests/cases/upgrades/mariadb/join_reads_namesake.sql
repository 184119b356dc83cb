-- The joined table has a column of the same name, which is only read.
-- no hazard: irreversible
-- no hazard: update_of_column_in_use
CREATE TABLE notes (id int PRIMARY KEY);
CREATE TABLE marks (note int PRIMARY KEY, pinned int NOT NULL, done int NOT NULL);
INSERT INTO notes VALUES (1), (2);
INSERT INTO marks VALUES (1, 1, 0), (2, 0, 1);
-- file
ALTER TABLE notes ADD pinned int NOT NULL DEFAULT 0, ADD done int NOT NULL DEFAULT 0;
UPDATE notes JOIN marks ON notes.id = marks.note SET notes.pinned = 1 WHERE marks.pinned = 1;
UPDATE marks m JOIN notes AS n ON n.id = m.note SET n.done = m.done;
