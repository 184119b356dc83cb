-- A check and a trigger come back with the very texts that they had.
CREATE TABLE notes (id int NOT NULL PRIMARY KEY, body varchar(40), CONSTRAINT kind CHECK (body <> '👎'));
CREATE TRIGGER tidy BEFORE INSERT ON notes FOR EACH ROW SET NEW.body = replace(NEW.body, '/', '\\');

-- change
ALTER TABLE notes DROP CONSTRAINT kind;
DROP TRIGGER tidy;

-- always
INSERT INTO notes SELECT coalesce(max(id), 0) + 1, '????' FROM notes;
