-- The rename of another column need not wait for the fill, and declared types keep their spelling.
CREATE TABLE note (id integer PRIMARY KEY, title text NOT NULL, color varchar(64), price decimal(10,2));
INSERT INTO note VALUES (1, 'a', 'red', 1.5);
-- file
ALTER TABLE note ADD COLUMN slug text;
UPDATE note SET slug = title;
CREATE TABLE new_note (id integer PRIMARY KEY, title text NOT NULL, color varchar(64), price decimal(10,2), slug text NOT NULL);
INSERT INTO new_note (id, title, color, price, slug) SELECT id, title, color, price, slug FROM note;
DROP TABLE note;
ALTER TABLE new_note RENAME TO note;
-- file
ALTER TABLE note RENAME COLUMN color TO colour;
-- both releases
INSERT INTO note (id, title, color) VALUES (2, 'b', 'blue');
INSERT INTO note (id, title, colour, slug) VALUES (3, 'c', 'green', 'own');
-- nowhere
SELECT * FROM note WHERE id || slug || colour NOT IN ('1ared', '2bblue', '3owngreen');
SELECT * FROM pragma_table_info('note') WHERE name IN ('colour', 'price') AND type NOT IN ('varchar(64)', 'decimal(10,2)');
