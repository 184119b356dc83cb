-- Constraints that only have the column's name as a type, a function or a table stay.
-- keeps: notes_title_check
-- keeps: notes_by_title
-- one way
CREATE TABLE notes (id int PRIMARY KEY, title varchar(20) CHECK (length(title) > 0), text text, length int, notes int);
CREATE UNIQUE INDEX notes_by_title ON notes (lower(title));
-- change
ALTER TABLE notes DROP COLUMN text, DROP COLUMN length, DROP COLUMN notes;
