-- The old column rejects new characters for as long as it is there, and the plan says so.
-- hazard: do not fit varchar(9) in latin1 only after the old column is dropped
CREATE TABLE posts (id int PRIMARY KEY, title varchar(9) CHARSET latin1);
-- change
ALTER TABLE posts MODIFY title varchar(9) CHARACTER SET utf8mb4;
