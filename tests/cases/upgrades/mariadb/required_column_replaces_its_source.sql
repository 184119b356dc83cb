-- The drop of the source waits for a row that the old release inserted after the UPDATE.
CREATE TABLE tags (id int PRIMARY KEY, code varchar(20) NOT NULL DEFAULT '');
INSERT INTO tags VALUES (1, 'a');
-- file
ALTER TABLE tags ADD name varchar(20) NOT NULL;
UPDATE tags SET name = upper(code);
ALTER TABLE tags DROP code;
-- both releases
INSERT INTO tags (id, code) VALUES (2, 'b');
-- waits for
DELETE FROM tags WHERE id = 2;
