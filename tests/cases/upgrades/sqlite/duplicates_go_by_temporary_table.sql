-- The key needs the duplicates gone before the deployment.
CREATE TABLE tag (id integer PRIMARY KEY, name text);
INSERT INTO tag VALUES (1, 'a'), (2, 'a'), (3, 'b');
-- file
CREATE TEMPORARY TABLE extra (id integer PRIMARY KEY);
INSERT INTO extra SELECT id FROM tag WHERE id > (SELECT min(id) FROM tag AS first WHERE first.name = tag.name);
DELETE FROM tag WHERE id IN (SELECT id FROM extra);
DROP TABLE extra;
CREATE UNIQUE INDEX tag_name ON tag (name);
