-- The alias belongs to the table whose column is in use, and not to the one with the new column.
-- hazard: update_of_column_in_use
CREATE TABLE notes (id int PRIMARY KEY);
CREATE TABLE marks (note int PRIMARY KEY, pinned int NOT NULL);
INSERT INTO notes VALUES (1), (2);
INSERT INTO marks VALUES (1, 1), (2, 0);
-- file
ALTER TABLE notes ADD pinned int NOT NULL DEFAULT 0;
UPDATE notes JOIN marks AS m ON notes.id = m.note SET m.pinned = notes.pinned;
