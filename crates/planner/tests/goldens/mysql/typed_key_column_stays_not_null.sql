CREATE TABLE users (id int PRIMARY KEY, name varchar(40));
INSERT INTO users VALUES (1, 'Ann');
-- change
ALTER TABLE users MODIFY id bigint;
