-- The new values would point at other rows.
-- refused: depends on the old values
CREATE TABLE prices (price int PRIMARY KEY);
CREATE TABLE items (id int PRIMARY KEY, price int, CONSTRAINT priced FOREIGN KEY (price) REFERENCES prices (price));
-- change
-- lockstep: as cents using price * 100 back cents / 100
ALTER TABLE items MODIFY price int;
