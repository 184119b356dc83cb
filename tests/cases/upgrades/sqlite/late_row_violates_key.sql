-- One late row would duplicate a key. It waits, and the others are migrated.
-- late rows: repeat
-- late rows: keep
CREATE TABLE users (id int NOT NULL PRIMARY KEY, code int, UNIQUE (code));
INSERT INTO users VALUES (1, -1);
-- file
UPDATE users SET code = abs(code) WHERE code < 0;
-- both releases
INSERT INTO users VALUES (2, -2), (3, -1), (4, -4);
-- nowhere
SELECT id FROM users WHERE code <> CASE id WHEN 3 THEN -1 ELSE id END;
