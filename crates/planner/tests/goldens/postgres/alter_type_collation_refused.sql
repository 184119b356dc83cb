CREATE TABLE users (id bigint PRIMARY KEY, name text NOT NULL);
INSERT INTO users VALUES (1, 'Ann');
CREATE INDEX users_name ON users (name);
-- change
ALTER TABLE users ALTER COLUMN name TYPE text COLLATE "POSIX";
