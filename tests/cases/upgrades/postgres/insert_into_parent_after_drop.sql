-- An INSERT cascades nowhere, so it does not wait for a drop in a child table.
CREATE TABLE shelves (id integer PRIMARY KEY);
CREATE TABLE books (id integer PRIMARY KEY, isbn text, shelf integer REFERENCES shelves ON UPDATE CASCADE);
-- file
ALTER TABLE books DROP isbn;
-- file
INSERT INTO shelves (id) SELECT 1 ON CONFLICT DO NOTHING;
-- both releases
INSERT INTO books VALUES (1, 'a', 1);
