-- A contentless index is emptied after the change of the table whose trigger fills it, as the file says.
-- one way
CREATE TABLE docs (id TEXT NOT NULL PRIMARY KEY, body TEXT);
CREATE VIRTUAL TABLE words USING fts5(body, content='');
CREATE TRIGGER noted AFTER UPDATE ON docs BEGIN INSERT INTO words (rowid, body) VALUES (NEW.rowid, NEW.body); END;
INSERT INTO docs VALUES ('z', 'zebra');
-- change
ALTER TABLE docs ADD COLUMN made TEXT DEFAULT CURRENT_TIMESTAMP;
INSERT INTO words (words) VALUES ('delete-all');
-- meanwhile
UPDATE docs SET body = 'horse';
-- nowhere
SELECT rowid FROM words WHERE words MATCH 'horse';
