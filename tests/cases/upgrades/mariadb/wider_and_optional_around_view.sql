-- A view on other columns does not keep the two changes apart.
CREATE TABLE item (id int PRIMARY KEY, price int, stock int NOT NULL);
INSERT INTO item VALUES (1, 1, 1);
-- file
ALTER TABLE item MODIFY stock bigint NOT NULL;
-- file
CREATE VIEW offer AS SELECT id, price FROM item;
-- file
ALTER TABLE item MODIFY stock bigint NULL;
-- both releases
INSERT INTO item VALUES (2, 2, NULL);
