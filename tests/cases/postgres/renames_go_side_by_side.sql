-- Both new names work before older releases have left, also where a column is called like a word of SQL.
CREATE TABLE posts (id int PRIMARY KEY, mail text, comment text);
-- change
ALTER TABLE posts RENAME mail TO address;
ALTER TABLE posts RENAME comment TO remark;
-- old release
INSERT INTO posts (id, address, remark) VALUES (1, 'a', 'b');
