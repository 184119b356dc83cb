-- The finish cannot repeat two UPDATEs for the rows of the old release.
-- hazard: required_later
CREATE TABLE users (id int NOT NULL PRIMARY KEY, nick varchar(20), age int);
INSERT INTO users VALUES (1, 'a', 0), (2, 'b', 20), (3, 'c', NULL);
-- file
ALTER TABLE users ADD COLUMN months int;
UPDATE users SET months = age * 12 WHERE age > 0;
UPDATE users SET months = 0 WHERE id <> 2;
ALTER TABLE users MODIFY months int NOT NULL;
