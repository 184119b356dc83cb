-- A view that an earlier file has recreated is still in use.
-- writes before: create index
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
CREATE INDEX users_mail ON users (mail);
ALTER TABLE users ADD url text;
CREATE VIEW people AS SELECT id, name, url FROM users;
GRANT SELECT ON people TO shop_app;
-- both releases
SELECT name FROM people;
