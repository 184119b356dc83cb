-- since: 18
CREATE TABLE users (id bigint PRIMARY KEY, age int CONSTRAINT age_needed NOT NULL, name text NOT NULL, email text);
INSERT INTO users (id, age, name, email) VALUES (1, 30, 'Ann', 'a@example.com'), (2, 40, 'Bob', NULL);
-- change
ALTER TABLE users ADD CONSTRAINT email_needed NOT NULL email NOT VALID;
