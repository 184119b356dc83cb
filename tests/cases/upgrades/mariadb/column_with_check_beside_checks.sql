-- MySQL copies the table, and its checks keep their names.
CREATE TABLE item (id int PRIMARY KEY, stock int unsigned CHECK (stock >= 0), price int CHECK (price < 9000));
INSERT INTO item VALUES (1, 2, 3);
-- file
ALTER TABLE item ADD COLUMN sold int unsigned CHECK (sold >= 0);
-- both releases
INSERT INTO item (id, stock) VALUES (2, 5);
INSERT INTO item (id, sold) VALUES (3, 7);
