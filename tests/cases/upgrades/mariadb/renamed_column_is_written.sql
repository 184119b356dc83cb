-- Data statements use the new name of a column, and the old release sees their values.
CREATE TABLE users (id int NOT NULL PRIMARY KEY, nick varchar(20), age int);
INSERT INTO users VALUES (1, 'a', 0), (2, 'b', 20), (3, 'c', NULL);
-- file
ALTER TABLE users RENAME COLUMN age TO years;
UPDATE users SET years = 18 WHERE years = 0;
INSERT INTO users (id, years) VALUES (4, 40);
-- both releases
UPDATE users SET age = age + 1;
-- nowhere
SELECT 1 FROM users HAVING group_concat(years ORDER BY id) <> '19,21,41';
