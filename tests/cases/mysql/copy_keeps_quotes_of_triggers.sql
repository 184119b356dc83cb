-- A table can be copied although its triggers are written in a mode that reads quotes and backslashes differently.
CREATE TABLE notes (id int NOT NULL PRIMARY KEY, body varchar(40), `the "path"` varchar(40));
-- owner: SET sql_mode = 'ANSI_QUOTES'; CREATE TRIGGER "shout" BEFORE INSERT ON "notes" FOR EACH ROW SET NEW."body" = concat(upper(NEW."body"), '"', NEW."the ""path""")
-- owner: SET sql_mode = 'NO_BACKSLASH_ESCAPES'; CREATE TRIGGER slashes BEFORE INSERT ON notes FOR EACH ROW SET NEW.body = replace(replace(NEW.body, '\', '/'), '\n', '\')
INSERT INTO notes VALUES (1, 'a\\b', 'c');

-- change
ALTER TABLE notes MODIFY id bigint NOT NULL;

-- always
INSERT INTO notes SELECT max(id) + 1, 'a\\b', 'c' FROM notes;

-- nowhere
SELECT * FROM notes WHERE BINARY body <> 'A/B"c';

-- one way
