-- The running release cannot fire the trigger of a new table.
-- no hazard: trigger_fires_for_all
CREATE TABLE books (id integer PRIMARY KEY);
-- file
CREATE TABLE drafts (id integer PRIMARY KEY, body text, edits integer DEFAULT 0);
CREATE TRIGGER count_edits AFTER UPDATE OF body ON drafts BEGIN UPDATE drafts SET edits = edits + 1 WHERE id = new.id; END;
