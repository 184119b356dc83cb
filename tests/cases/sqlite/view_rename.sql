-- A view shows the column under its name: refused, with what to do.
-- refused: view names

CREATE TABLE people (id INTEGER PRIMARY KEY, name TEXT);
CREATE TABLE log (id INTEGER PRIMARY KEY, who TEXT);
CREATE VIEW names AS SELECT id, name FROM people;
INSERT INTO people VALUES (1, 'a');

-- change
ALTER TABLE people RENAME COLUMN name TO label;
