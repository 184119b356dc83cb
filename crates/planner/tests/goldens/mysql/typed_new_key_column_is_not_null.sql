CREATE TABLE users (id int PRIMARY KEY);
-- change
CREATE TABLE tags (id int, name varchar(40));
ALTER TABLE tags MODIFY id bigint, ADD COLUMN kind int, ADD PRIMARY KEY (id, kind);
