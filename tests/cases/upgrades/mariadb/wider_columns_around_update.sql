-- An UPDATE of another column keeps neither a default nor a check from its wider column.
CREATE TABLE item (id int PRIMARY KEY, code varchar(40), sold int);
CREATE TABLE shelf (id int PRIMARY KEY, stock int NOT NULL, sold int);
INSERT INTO item VALUES (1, 'a', NULL);
INSERT INTO shelf VALUES (1, 1, NULL);
-- file
ALTER TABLE item MODIFY code varchar(400);
UPDATE item SET sold = 0 WHERE sold IS NULL;
ALTER TABLE item ALTER code SET DEFAULT '';
-- file
ALTER TABLE shelf MODIFY stock bigint NOT NULL;
ALTER TABLE shelf ADD CONSTRAINT in_stock CHECK (stock >= 0);
UPDATE shelf SET sold = 0 WHERE sold IS NULL;
