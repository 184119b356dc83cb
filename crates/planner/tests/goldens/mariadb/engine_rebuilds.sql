CREATE TABLE users (id int PRIMARY KEY);
INSERT INTO users VALUES (1);
-- change
ALTER TABLE users ENGINE=InnoDB;
