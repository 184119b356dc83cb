-- The drop of a required column rebuilds the table from the catalog.
CREATE TABLE member (id INTEGER PRIMARY KEY, name VARCHAR(40) NOT NULL, age INT, CONSTRAINT grown CHECK (age >= 18));
INSERT INTO member VALUES (1, 'Ann', 30);
-- file
ALTER TABLE member DROP COLUMN name;
-- file
ALTER TABLE member DROP CONSTRAINT grown;
