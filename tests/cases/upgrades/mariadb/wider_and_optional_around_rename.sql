-- The rename of another column does not keep the two MODIFYs apart.
CREATE TABLE item (id int PRIMARY KEY, a int, amount int NOT NULL);
INSERT INTO item VALUES (1, 1, 1);
-- file
ALTER TABLE item MODIFY amount bigint NOT NULL;
ALTER TABLE item RENAME COLUMN a TO place;
ALTER TABLE item MODIFY amount bigint NULL;
-- both releases
INSERT INTO item (id, place, amount) VALUES (2, 2, NULL);
