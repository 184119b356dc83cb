-- Through a view under the old name, DELETE FROM ONLY would also delete the rows of the archive.
-- refused: ONLY would no longer exclude their rows
CREATE TABLE docs (id int PRIMARY KEY);
CREATE TABLE docs_archive () INHERITS (docs);
-- change
ALTER TABLE docs RENAME TO papers;
