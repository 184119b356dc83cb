-- A contentless index is emptied after the writes that fill it through triggers, as the file says.
-- one way
CREATE TABLE docs (id TEXT NOT NULL PRIMARY KEY, body TEXT);
CREATE VIRTUAL TABLE words USING fts5(body, content='');
CREATE TRIGGER indexed AFTER UPDATE ON docs BEGIN INSERT INTO words (rowid, body) VALUES (NEW.rowid, NEW.body); END;
INSERT INTO docs VALUES ('z', 'zebra');
-- change
ALTER TABLE docs ADD COLUMN made TEXT DEFAULT CURRENT_TIMESTAMP;
UPDATE docs SET body = 'horse';
INSERT INTO words (words) VALUES ('delete-all');
-- nowhere
SELECT rowid FROM words WHERE words MATCH 'horse';
