-- since: 18
CREATE TABLE users (id bigint PRIMARY KEY, age int CONSTRAINT age_needed NOT NULL, name text NOT NULL, email text);
INSERT INTO users (id, age, name, email) VALUES (1, 30, 'Ann', 'a@example.com'), (2, 40, 'Bob', 'b@example.com');
-- change
ALTER TABLE users ADD CONSTRAINT email_needed NOT NULL email;
ALTER TABLE users ADD COLUMN points int CONSTRAINT points_needed NOT NULL DEFAULT 0;
ALTER TABLE users RENAME CONSTRAINT email_needed TO has_email;
ALTER TABLE users RENAME CONSTRAINT points_needed TO has_points;
