-- The statement would fail as written too.
-- refused: would have no value
-- rows: themes 1
CREATE TABLE themes (id integer PRIMARY KEY);
INSERT INTO themes VALUES (1);
-- file
ALTER TABLE themes ADD colour text NOT NULL;
