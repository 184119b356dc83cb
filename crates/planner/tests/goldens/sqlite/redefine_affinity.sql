CREATE TABLE items (id INTEGER PRIMARY KEY, code REAL);
INSERT INTO items (id, code) VALUES (1, 7.5), (2, NULL);
-- change
CREATE TABLE new_items (id INTEGER PRIMARY KEY, code NUMERIC);
INSERT INTO new_items SELECT id, code FROM items;
DROP TABLE items;
ALTER TABLE new_items RENAME TO items;
