-- A NULL in a column that stays nullable is a value of the new release: neither a trigger nor the finish fills it.
CREATE TABLE users (id int PRIMARY KEY, created int NOT NULL);
INSERT INTO users VALUES (1, 10), (2, 20);
-- file
ALTER TABLE users ADD verified_at int;
UPDATE users SET verified_at = created;
-- both releases
INSERT INTO users (id, created, verified_at) VALUES (3, 30, NULL);
UPDATE users SET verified_at = NULL WHERE id = 2;
UPDATE users SET created = created + 1;
-- nowhere
SELECT id FROM users WHERE coalesce(verified_at, 0) <> CASE id WHEN 1 THEN 10 ELSE 0 END;
