-- A table that the files fill is no longer empty for the statements after that.
-- rows: public.login 0
-- refused: line 2
CREATE TABLE person (id int PRIMARY KEY);
CREATE TABLE login (id int PRIMARY KEY, mail text);
-- file
INSERT INTO login SELECT id, 'A' FROM person;
ALTER TABLE login ADD COLUMN plain text GENERATED ALWAYS AS (lower(mail)) STORED;
