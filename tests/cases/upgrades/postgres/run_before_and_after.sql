-- The author has said that the UPDATE is repeated, so nobody is asked.
-- late rows: no question
CREATE TABLE users (id int PRIMARY KEY, mail text);
INSERT INTO users VALUES (1, 'A');
-- file
-- lockstep: run before and after
UPDATE users SET mail = lower(mail);
-- both releases
INSERT INTO users VALUES (2, 'B');
UPDATE users SET mail = 'C' WHERE id = 1;
-- nowhere
SELECT id FROM users WHERE mail <> lower(mail);
