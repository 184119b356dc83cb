-- The mirror sets every column, so the trigger would count every update.
-- refused: trigger `counted` is for UPDATE OF some columns
CREATE TABLE t (id INTEGER PRIMARY KEY, a TEXT, edits INTEGER);
CREATE TRIGGER counted AFTER UPDATE OF a ON t BEGIN UPDATE t SET edits = edits + 1 WHERE id = NEW.id; END;
-- change
ALTER TABLE t RENAME TO u;
