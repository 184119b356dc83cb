-- The column cannot be replaced under the check.
-- hazard: check_comes_late
CREATE TABLE item (id int PRIMARY KEY, stock int NOT NULL);
INSERT INTO item VALUES (1, 1);
-- file
ALTER TABLE item RENAME COLUMN stock TO amount;
ALTER TABLE item ADD CONSTRAINT in_stock CHECK (amount >= 0);
