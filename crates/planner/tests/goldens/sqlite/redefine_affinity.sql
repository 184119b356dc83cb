CREATE TABLE items (id INTEGER PRIMARY KEY, code INTEGER);
INSERT INTO items (id, code) VALUES (1, 7), (2, NULL);
-- change
CREATE TABLE new_items (id INTEGER PRIMARY KEY, code TEXT);
INSERT INTO new_items SELECT id, code FROM items;
DROP TABLE items;
ALTER TABLE new_items RENAME TO items;
