CREATE TABLE users (id bigint PRIMARY KEY, name text NOT NULL);
INSERT INTO users VALUES (1, 'Ann');
-- change
ALTER TABLE users ALTER COLUMN name TYPE text collate "POSIX";
