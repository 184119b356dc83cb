-- A column has the new name of its table. Only the table gets its old name in the UPDATE.
CREATE TABLE users (id int NOT NULL PRIMARY KEY, nick varchar(20), age int);
INSERT INTO users VALUES (1, 'a', 0), (2, 'b', 20), (3, 'c', NULL);
-- file
RENAME TABLE users TO age;
UPDATE age SET nick = age;
