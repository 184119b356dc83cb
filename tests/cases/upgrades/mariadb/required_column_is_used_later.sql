-- A key and a copy do not wait for NOT NULL.
CREATE TABLE users (id int NOT NULL PRIMARY KEY, nick varchar(20), age int);
INSERT INTO users VALUES (1, 'a', 0), (2, 'b', 20), (3, 'c', NULL);
-- file
UPDATE users SET age = 1 WHERE age IS NULL;
ALTER TABLE users MODIFY age int NOT NULL;
CREATE UNIQUE INDEX one_age ON users (age);
-- file
ALTER TABLE users ADD COLUMN months int;
UPDATE users SET months = age * 12;
-- both releases
INSERT INTO users (id, age) VALUES (4, 20) ON DUPLICATE KEY UPDATE nick = 'x';
-- nowhere
SELECT 1 FROM users HAVING group_concat(nick, months ORDER BY id) <> 'a0,x240,c12';
