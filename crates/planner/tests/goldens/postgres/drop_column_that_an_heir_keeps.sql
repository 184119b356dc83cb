-- blocked: also defines name itself
CREATE TABLE users (id bigint PRIMARY KEY, name text);
CREATE TABLE admins (name text, level int) INHERITS (users);
-- change
ALTER TABLE users DROP COLUMN name;
