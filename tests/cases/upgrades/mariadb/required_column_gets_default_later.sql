-- The default comes before the deployment, and the MODIFY of the finish keeps it.
CREATE TABLE users (id int NOT NULL PRIMARY KEY, nick varchar(20), age int);
INSERT INTO users VALUES (1, 'a', 0), (2, 'b', 20), (3, 'c', NULL);
-- file
ALTER TABLE users MODIFY nick varchar(20) NOT NULL;
ALTER TABLE users ALTER nick SET DEFAULT 'x';
-- both releases
INSERT INTO users (id) VALUES (4);
-- nowhere
SELECT * FROM users WHERE id = 4 AND nick <> 'x';
