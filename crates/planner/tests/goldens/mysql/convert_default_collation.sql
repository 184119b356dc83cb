CREATE TABLE notes (id int PRIMARY KEY, title varchar(20)) DEFAULT CHARSET=latin1;
INSERT INTO notes (id, title) VALUES (1, 'a');
-- change
ALTER TABLE notes CONVERT TO CHARACTER SET utf8mb4;
