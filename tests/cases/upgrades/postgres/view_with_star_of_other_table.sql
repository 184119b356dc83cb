-- The star takes no column of the table that loses one, so the view need not wait.
CREATE TABLE users (id int PRIMARY KEY, name text, fax text);
CREATE TABLE comments (id int PRIMARY KEY, user_id int, body text);
INSERT INTO users VALUES (1, 'x', 'y');
-- file
ALTER TABLE users DROP COLUMN fax;
CREATE VIEW signed AS SELECT c.*, u.name FROM comments c JOIN users u ON u.id = c.user_id;
-- both releases
INSERT INTO comments SELECT 1, id, fax FROM users;
INSERT INTO comments SELECT 2, user_id, name FROM signed;
-- nowhere
SELECT 1 WHERE (SELECT string_agg(body, '' ORDER BY id) FROM signed) IS DISTINCT FROM 'yx';
