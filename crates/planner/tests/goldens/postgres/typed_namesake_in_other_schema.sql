CREATE SCHEMA archive;
CREATE TABLE archive.users (id int PRIMARY KEY);
CREATE TABLE users (id int PRIMARY KEY, archived_at int REFERENCES archive.users (id));
INSERT INTO archive.users VALUES (1);
INSERT INTO users VALUES (2, NULL);
-- change
DELETE FROM users WHERE id IN (SELECT id FROM archive.users);
