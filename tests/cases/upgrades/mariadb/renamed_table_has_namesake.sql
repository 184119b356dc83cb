-- A column has the new name of its table, so the UPDATE cannot get the old name.
-- gap: depends_on_late_step
CREATE TABLE users (id int NOT NULL PRIMARY KEY, nick varchar(20), age int);
INSERT INTO users VALUES (1, 'a', 0), (2, 'b', 20), (3, 'c', NULL);
-- file
RENAME TABLE users TO age;
UPDATE age SET nick = age;
