-- SQLite adds such a column only to an empty table. The finish waits for the rows that the old release inserts.
-- hazard: required_later
-- rows: themes 0
CREATE TABLE themes (id integer PRIMARY KEY);
-- file
ALTER TABLE themes ADD colour text NOT NULL;
-- both releases
INSERT INTO themes (id) VALUES (1);
-- waits for
UPDATE themes SET colour = 'red';
