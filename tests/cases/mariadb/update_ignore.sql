-- UPDATE IGNORE skips a row that would be a duplicate.
-- one way
CREATE TABLE tags (id int PRIMARY KEY, name varchar(9), UNIQUE KEY once (name));
INSERT INTO tags VALUES (1, 'a'), (2, ' a'), (3, ' b');
-- change
UPDATE IGNORE tags SET name = trim(name);
-- nowhere
SELECT 1 FROM tags HAVING group_concat(name ORDER BY id) <> 'a, a,b';
