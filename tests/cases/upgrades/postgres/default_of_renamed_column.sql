-- A rename does not hide a new default.
-- hazard: default_changes
CREATE TABLE books (id int PRIMARY KEY, stars int DEFAULT 1);
-- file
ALTER TABLE books ALTER stars SET DEFAULT 2;
ALTER TABLE books RENAME stars TO rating;
