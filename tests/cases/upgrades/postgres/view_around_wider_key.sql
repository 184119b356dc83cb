-- The same for a primary key.
CREATE TABLE orders (id serial PRIMARY KEY, note text);
INSERT INTO orders (note) VALUES ('a'), ('b');
CREATE VIEW notes AS SELECT id, note FROM orders;
-- file
DROP VIEW notes;
ALTER TABLE orders ALTER COLUMN id TYPE bigint;
CREATE VIEW notes AS SELECT id, note FROM orders;
-- both releases
INSERT INTO notes (note) VALUES ('c');
-- nowhere
SELECT 1 WHERE (SELECT string_agg(id || note, ' ' ORDER BY id) FROM notes) IS DISTINCT FROM '1a 2b 3c';
