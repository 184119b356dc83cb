-- The view for a new name would hold up the swap of a column, so the column gets its type afterwards.
CREATE TABLE users (id int NOT NULL PRIMARY KEY, nick varchar(20), age int);
INSERT INTO users VALUES (1, 'a', 0), (2, 'b', 20), (3, 'c', NULL);
-- file
ALTER TABLE users MODIFY age bigint;
RENAME TABLE users TO people;
