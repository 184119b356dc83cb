-- The server derives the names of these keys from the column's new name, although they are built under its old one.
CREATE TABLE person (id int PRIMARY KEY, nick varchar(20), age int);
INSERT INTO person VALUES (1, 'ann', 30);
-- file
ALTER TABLE person RENAME COLUMN nick TO login;
ALTER TABLE person ADD UNIQUE (login);
CREATE INDEX ON person (login, age);
ALTER TABLE person ADD CHECK (login <> '');
-- both releases
INSERT INTO person (id, nick) VALUES (2, 'bob');
INSERT INTO person (id, login) VALUES (3, 'cy');
-- nowhere
SELECT * FROM person WHERE login IS NULL;
