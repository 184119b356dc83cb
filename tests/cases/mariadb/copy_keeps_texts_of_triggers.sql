-- A table that is copied keeps the backslashes and the emojis in its triggers.
CREATE TABLE notes (id int NOT NULL PRIMARY KEY, body varchar(40));
CREATE TRIGGER tidy BEFORE INSERT ON notes FOR EACH ROW SET NEW.body = replace(regexp_replace(NEW.body, '\\s+', '_'), ':)', '🙂');
INSERT INTO notes VALUES (1, 'miss  you :)');

-- change
ALTER TABLE notes MODIFY id bigint NOT NULL;

-- always
INSERT INTO notes SELECT max(id) + 1, 'miss  you :)' FROM notes;

-- nowhere
SELECT * FROM notes WHERE BINARY body <> BINARY 'miss_you_🙂';

-- one way
