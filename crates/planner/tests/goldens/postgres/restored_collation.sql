CREATE TABLE users (id bigint PRIMARY KEY, name varchar(10) COLLATE "C");
CREATE INDEX users_name ON users (name);
INSERT INTO users VALUES (1, 'a');
-- change
ALTER TABLE users ALTER COLUMN name TYPE varchar(20);
