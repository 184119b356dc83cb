CREATE TABLE tag (id integer PRIMARY KEY, tag text NOT NULL);
CREATE INDEX by_tag ON tag (tag);
INSERT INTO tag VALUES (1, 'a');
-- change
ALTER TABLE tag RENAME TO tags;
DROP INDEX by_tag;
