CREATE TABLE notes (id int PRIMARY KEY);
-- change
CREATE EXTENSION citext VERSION '1.6' SCHEMA public;
