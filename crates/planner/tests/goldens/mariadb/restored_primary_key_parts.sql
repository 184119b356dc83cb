CREATE TABLE parts (code varchar(50) NOT NULL, id int NOT NULL, PRIMARY KEY (code(10), id));
INSERT INTO parts VALUES ('a', 1);
-- change
ALTER TABLE parts DROP PRIMARY KEY, ADD PRIMARY KEY (id);
