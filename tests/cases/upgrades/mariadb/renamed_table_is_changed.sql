-- A table is renamed twice, and gets a column, rows, a child and another name for a column in between.
CREATE TABLE users (id int NOT NULL PRIMARY KEY, nick varchar(20), age int);
INSERT INTO users VALUES (1, 'a', 0), (2, 'b', 20), (3, 'c', NULL);
-- file
RENAME TABLE users TO people;
ALTER TABLE people ADD COLUMN months int;
UPDATE people SET people.months = age * 12;
-- file
ALTER TABLE people RENAME TO members;
CREATE TABLE cards (id int NOT NULL PRIMARY KEY, member int, FOREIGN KEY (member) REFERENCES members (id));
INSERT INTO cards (id, member) SELECT id, id FROM members;
ALTER TABLE members RENAME COLUMN nick TO login;
-- both releases
INSERT INTO users (id, nick) VALUES (4, 'd');
INSERT INTO members (id, login, months) VALUES (5, 'e', 7);
INSERT INTO cards VALUES (5, 5);
-- nowhere
SELECT 1 FROM members HAVING group_concat(login, coalesce(months, '') ORDER BY id) <> 'a0,b240,c,d,e7';
