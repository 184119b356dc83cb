-- The old release's rows get the JSON value null, and are found as late rows.
-- late rows: repeat
CREATE TABLE tags (id int PRIMARY KEY, code varchar(20) NOT NULL DEFAULT '');
INSERT INTO tags VALUES (1, 'a');
-- file
ALTER TABLE tags ADD name text NOT NULL, ADD codes json NOT NULL;
UPDATE tags SET name = code, codes = json_array(code);
-- both releases
INSERT INTO tags (id, code) VALUES (2, 'b');
-- nowhere
SELECT * FROM tags WHERE name <> code OR json_type(codes) <> 'ARRAY';
