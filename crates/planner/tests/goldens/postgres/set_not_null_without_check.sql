-- The renamed column keeps the constraint users_email_not_null, so the server chooses another name.
-- since: 18
CREATE TABLE users (id bigint PRIMARY KEY, email text NOT NULL) PARTITION BY RANGE (id);
CREATE TABLE users_1 PARTITION OF users FOR VALUES FROM (0) TO (100);
ALTER TABLE users RENAME email TO login;
ALTER TABLE users ADD email text;
INSERT INTO users VALUES (1, 'ann', 'ann@example.com');
-- change
ALTER TABLE users ALTER COLUMN email SET NOT NULL;
