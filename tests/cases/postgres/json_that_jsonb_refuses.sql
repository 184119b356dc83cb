-- A running release may write what jsonb refuses. It is kept; the comparison finds it if it is still there when clients are to switch.
-- hazard: key order or duplicate keys
CREATE TABLE misc (id serial PRIMARY KEY, data json);
INSERT INTO misc (data) VALUES ('{"a": 1}');
-- change
ALTER TABLE misc ALTER COLUMN data TYPE jsonb;
-- meanwhile
INSERT INTO misc (data) VALUES ('{"a": "\u0000"}');
DELETE FROM misc WHERE data::text LIKE '%u0000%';
UPDATE misc SET data = '{"c": 3}' WHERE id = 1;
