-- One row of the files is enough to make a table no longer empty.
-- rows: public.badge 0
-- refused: line 2
CREATE TABLE badge (id integer PRIMARY KEY);
-- file
INSERT INTO badge VALUES (1);
ALTER TABLE badge ADD COLUMN title text NOT NULL;
