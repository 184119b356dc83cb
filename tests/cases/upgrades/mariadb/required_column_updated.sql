-- A required column without a default is filled, and another follows it.
-- hazard: implicit_value
-- hazard: late_rows_follow
CREATE TABLE tags (id int PRIMARY KEY, code varchar(20) NOT NULL DEFAULT '');
INSERT INTO tags VALUES (1, 'a');
-- file
ALTER TABLE tags ADD name varchar(20) NOT NULL AFTER id;
UPDATE tags SET name = code;
ALTER TABLE tags ADD color int AFTER name;
-- both releases
INSERT INTO tags (id, code) VALUES (2, 'b');
INSERT INTO tags (id, code, name, color) VALUES (3, 'c', 'own', 1);
-- nowhere
SELECT * FROM tags WHERE name <> CASE id WHEN 1 THEN 'a' WHEN 2 THEN '' ELSE 'own' END;
