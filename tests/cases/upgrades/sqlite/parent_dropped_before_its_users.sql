-- A table is dropped before the foreign key and the trigger that name it.
CREATE TABLE groups (id integer PRIMARY KEY);
CREATE TABLE log (id integer PRIMARY KEY);
CREATE TABLE posts (id integer PRIMARY KEY);
CREATE TRIGGER logged AFTER INSERT ON posts BEGIN INSERT INTO log VALUES (NEW.id); END;
CREATE TABLE users (id integer PRIMARY KEY, group_id integer REFERENCES groups (id) ON DELETE SET NULL);
INSERT INTO groups VALUES (1);
INSERT INTO users VALUES (1, 1);
-- file
PRAGMA foreign_keys = OFF;
DROP TABLE groups;
DROP TABLE log;
DROP TRIGGER logged;
CREATE TABLE users_2 (id integer PRIMARY KEY, role text);
INSERT INTO users_2 (id) SELECT id FROM users;
DROP TABLE users;
ALTER TABLE users_2 RENAME TO users;
-- both releases
INSERT INTO groups VALUES (2);
INSERT INTO users (id, group_id) VALUES (2, 2);
INSERT INTO users (id, role) VALUES (3, 'guest');
