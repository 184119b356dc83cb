CREATE TABLE users (id bigint PRIMARY KEY, name text);
CREATE TABLE orders (id bigint PRIMARY KEY, name text);
CREATE INDEX by_name ON users (name);
CREATE DOMAIN amount AS integer;
-- change
CREATE INDEX IF NOT EXISTS by_name ON orders (name);
ALTER DOMAIN amount DROP NOT NULL;
