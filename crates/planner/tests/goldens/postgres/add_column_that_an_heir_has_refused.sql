CREATE TABLE users (id bigint PRIMARY KEY);
CREATE TABLE admins (score double precision) INHERITS (users);
-- change
ALTER TABLE users ADD COLUMN score double precision DEFAULT random();
