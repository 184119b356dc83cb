-- The same key returns, so it is never dropped.
-- no hazard: upsert_duplicates
CREATE TABLE users (id int PRIMARY KEY, mail varchar(40) NOT NULL, visits int, UNIQUE KEY by_mail (mail));
INSERT INTO users VALUES (1, 'a', 1);
-- file
DROP INDEX by_mail ON users;
ALTER TABLE users MODIFY mail varchar(255) NOT NULL;
CREATE UNIQUE INDEX by_mail ON users (mail);
-- both releases
INSERT INTO users (id, mail, visits) VALUES (2, 'a', 1) ON DUPLICATE KEY UPDATE visits = visits + 1;
-- nowhere
SELECT * FROM users WHERE id <> 1 OR visits <> 2;
