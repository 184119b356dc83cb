CREATE TABLE users (id bigint PRIMARY KEY, name text);
CREATE INDEX users_name ON users (name);
-- change
UPDATE pg_index SET indisvalid = false WHERE indexrelid = 'users_name'::regclass;
