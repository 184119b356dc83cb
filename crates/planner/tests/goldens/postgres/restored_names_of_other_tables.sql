CREATE TABLE old_users (id bigint PRIMARY KEY, name text CONSTRAINT users_name_key UNIQUE, age integer);
CREATE INDEX users_age_idx ON old_users (age);
CREATE TABLE users (id bigint PRIMARY KEY, name text, age integer);
-- change
ALTER TABLE users ADD UNIQUE (name);
CREATE INDEX ON users (age);
