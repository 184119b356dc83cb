CREATE TABLE nodes (id INTEGER PRIMARY KEY, parent INTEGER REFERENCES nodes (id), label TEXT);
INSERT INTO nodes (id, parent, label) VALUES (1, NULL, 'a'), (2, 1, 'b');
-- change
CREATE TABLE new_nodes (id INTEGER PRIMARY KEY, parent INTEGER REFERENCES new_nodes (id), label VARCHAR(200));
INSERT INTO new_nodes SELECT id, parent, label FROM nodes;
DROP TABLE nodes;
ALTER TABLE new_nodes RENAME TO nodes;
