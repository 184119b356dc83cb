CREATE TABLE items (id int PRIMARY KEY) DEFAULT CHARSET=latin1;
INSERT INTO items (id) VALUES (1);
-- change
ALTER TABLE items ADD code varchar(9) BINARY;
