-- The new release deletes parents without knowing the dropped table, even if an earlier file has altered that table.
CREATE TABLE users (id int PRIMARY KEY);
CREATE TABLE orders (id int PRIMARY KEY, user_id int REFERENCES users);
INSERT INTO users VALUES (1), (2);
INSERT INTO orders VALUES (1, 1);
-- file
ALTER TABLE orders ADD note text;
-- file
DROP TABLE orders;
-- both releases
DELETE FROM users WHERE id = 1;
