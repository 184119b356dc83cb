-- since: 18
CREATE TABLE users (id bigint PRIMARY KEY, email text);
INSERT INTO users (id, email) VALUES (1, 'a@example.com');
-- change
ALTER TABLE users ALTER email SET NOT NULL;
ALTER TABLE users RENAME CONSTRAINT users_email_not_null TO has_email;
