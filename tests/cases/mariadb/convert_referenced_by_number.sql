-- A number has no character set, so a foreign key to it does not stand in the way.
-- one way
CREATE TABLE people (id int PRIMARY KEY, mail varchar(50)) DEFAULT CHARSET latin1;
CREATE TABLE orders (id int PRIMARY KEY, person int, FOREIGN KEY (person) REFERENCES people (id));
INSERT INTO people VALUES (1, 'a');
-- change
ALTER TABLE people CONVERT TO CHARACTER SET utf8mb4;
-- afterwards
INSERT INTO orders VALUES (1, 1);
