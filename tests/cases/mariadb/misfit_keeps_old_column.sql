-- Values that the new column cannot hold are accepted, and keep the old column from being dropped.
-- blocked later: fits smallint
CREATE TABLE parts (id int PRIMARY KEY, code varchar(20));
INSERT INTO parts VALUES (1, '7');
-- change
-- lockstep: as number using trim(code) back number
ALTER TABLE parts MODIFY code smallint;
-- meanwhile
INSERT INTO parts (id, code) VALUES (2, 'none'), (3, '100000'), (4, '12 pieces');
