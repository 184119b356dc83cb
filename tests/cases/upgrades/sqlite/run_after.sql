-- An UPDATE and an index run behind the release.
CREATE TABLE users (id int NOT NULL PRIMARY KEY, n int);
INSERT INTO users VALUES (1, 1);
-- file
ALTER TABLE users ADD twice int;
-- lockstep: run after
UPDATE users SET twice = 2 * n WHERE twice IS NULL;
-- lockstep: run after
CREATE INDEX by_n ON users (n);
-- both releases
INSERT INTO users (id, n) VALUES (2, 2);
INSERT INTO users (id, n, twice) VALUES (3, 3, 0);
-- nowhere
SELECT count(*) FROM users HAVING count(twice) <> 3 OR sum(twice) <> 6;
