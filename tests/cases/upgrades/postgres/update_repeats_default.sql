-- The old release's later rows get the same values by default, so there is nothing to decide.
-- no hazard: old_rows_keep_default
-- no hazard: updates_not_followed
CREATE TABLE books (id integer PRIMARY KEY);
INSERT INTO books VALUES (1);
-- file
ALTER TABLE books ADD COLUMN state varchar(9) DEFAULT 'new';
ALTER TABLE books ADD COLUMN shelf integer;
UPDATE books SET state = 'new' WHERE state IS NULL;
UPDATE books SET shelf = NULL;
