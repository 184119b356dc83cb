-- The statements that a procedure executes are planned as if they stood in the file.
CREATE TABLE books (id int PRIMARY KEY);
CREATE PROCEDURE add_stars(name regclass) LANGUAGE plpgsql AS $$ BEGIN EXECUTE format('ALTER TABLE %s ADD stars int', name); END $$;
-- file
CALL add_stars('books');
-- both releases
INSERT INTO books (id, stars) VALUES (1, 5);
