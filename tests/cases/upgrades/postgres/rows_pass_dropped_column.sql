-- An INSERT and a DELETE do not wait for the drop of another column.
CREATE TABLE users (id int NOT NULL PRIMARY KEY, nick varchar(20), age int);
INSERT INTO users VALUES (1, 'a', 0), (2, 'b', 20), (3, 'c', NULL);
-- file
ALTER TABLE users DROP COLUMN nick;
-- file
DELETE FROM users WHERE age = 0;
INSERT INTO users (id, age) VALUES (4, 40);
-- both releases
UPDATE users SET nick = 'd', age = age + 1;
-- nowhere
SELECT 1 FROM (SELECT sum(age) AS total FROM users) AS ages WHERE total <> 62;
