-- The MODIFY of the finish would take the default away again.
-- gap: depends_on_late_step
CREATE TABLE users (id int NOT NULL PRIMARY KEY, nick varchar(20), age int);
INSERT INTO users VALUES (1, 'a', 0), (2, 'b', 20), (3, 'c', NULL);
-- file
ALTER TABLE users MODIFY nick varchar(20) NOT NULL;
ALTER TABLE users ALTER nick SET DEFAULT 'x';
