-- UPDATEs of one new column that nothing must repeat run before the deployment.
CREATE TABLE users (id int PRIMARY KEY);
CREATE TABLE posts (id int PRIMARY KEY, author int, editor int);
INSERT INTO users VALUES (1), (2), (3);
INSERT INTO posts VALUES (1, 1, 2);
-- file
ALTER TABLE users ADD writes bool NOT NULL DEFAULT false;
UPDATE users SET writes = true FROM posts WHERE author = users.id;
UPDATE users SET writes = true FROM posts WHERE editor = users.id;
-- both releases
UPDATE users SET writes = false WHERE id = 1;
-- nowhere
SELECT id FROM users WHERE writes <> (id = 2);
