-- Tools compare the text of a default.
CREATE TABLE books (id integer PRIMARY KEY, isbn text NOT NULL, lent boolean DEFAULT FALSE, lost boolean DEFAULT false, shelf DEFAULT (ABS(1)));
-- file
ALTER TABLE books DROP COLUMN isbn;
-- both releases
INSERT INTO books (id) VALUES (1);
-- nowhere
SELECT 1 WHERE (SELECT group_concat(dflt_value) FROM pragma_table_info('books')) IS NOT 'FALSE,false,ABS(1)';
