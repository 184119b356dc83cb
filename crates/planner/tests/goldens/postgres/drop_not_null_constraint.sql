-- since: 18
CREATE TABLE users (id bigint PRIMARY KEY, age int CONSTRAINT age_needed NOT NULL, name text NOT NULL, email text);
INSERT INTO users (id, age, name, email) VALUES (1, 30, 'Ann', 'a@example.com'), (2, 40, 'Bob', 'b@example.com');
-- change
ALTER TABLE users DROP CONSTRAINT IF EXISTS never_there;
ALTER TABLE users DROP CONSTRAINT IF EXISTS age_needed;
ALTER TABLE users DROP CONSTRAINT users_name_not_null;
