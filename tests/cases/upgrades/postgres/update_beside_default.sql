-- Only the rows that exist get the UPDATE's value: the new release's own value stays, and the old release's later rows get the default.
CREATE TABLE users (id int PRIMARY KEY, name varchar(20));
INSERT INTO users VALUES (1, 'a'), (2, 'b');
-- file
ALTER TABLE users ADD verified boolean NOT NULL DEFAULT false;
UPDATE users SET verified = true;
-- both releases
INSERT INTO users (id, name, verified) VALUES (3, 'new', false);
INSERT INTO users (id, name) VALUES (4, 'old');
UPDATE users SET verified = false WHERE id = 2;
UPDATE users SET name = 'c';
-- nowhere
SELECT id FROM users WHERE verified <> (id = 1);
