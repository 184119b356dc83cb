-- The old release reads a recreated view until the finish.
CREATE TABLE users (id int PRIMARY KEY, name text, mail text);
CREATE VIEW people AS SELECT id, name FROM users;
GRANT SELECT ON people TO shop_app;
INSERT INTO users VALUES (1, 'a', 'b');
-- file
DROP VIEW people;
CREATE VIEW people AS SELECT id, name, mail FROM users;
GRANT SELECT ON people TO shop_app;
-- file
DROP VIEW people;
-- both releases
SELECT name FROM people;
