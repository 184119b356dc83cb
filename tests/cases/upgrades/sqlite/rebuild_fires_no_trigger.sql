-- The rebuild's INSERT fires no UPDATE trigger, so the UPDATE that replaces its NULLs early must fire none.
-- no hazard: write_fires_trigger
CREATE TABLE notes (id integer PRIMARY KEY, body text, edits int NOT NULL DEFAULT 0);
CREATE TRIGGER counts AFTER UPDATE OF body ON notes BEGIN UPDATE notes SET edits = edits + 1 WHERE id = NEW.id; END;
INSERT INTO notes (id, body) VALUES (1, NULL), (2, 'b');
-- file
CREATE TABLE new_notes (id integer PRIMARY KEY, body text NOT NULL, edits int NOT NULL DEFAULT 0);
INSERT INTO new_notes (id, body, edits) SELECT id, coalesce(body, ''), edits FROM notes;
DROP TABLE notes;
ALTER TABLE new_notes RENAME TO notes;
CREATE TRIGGER counts AFTER UPDATE OF body ON notes BEGIN UPDATE notes SET edits = edits + 1 WHERE id = NEW.id; END;
-- nowhere
SELECT * FROM notes WHERE id = 1 AND edits > 0;
