-- Views that are dropped around a type change are never missing.
CREATE TABLE orders (id int PRIMARY KEY, cents int NOT NULL, note varchar(10));
INSERT INTO orders VALUES (1, 5, 'a'), (2, 7, NULL);
CREATE VIEW prices AS SELECT id, cents FROM orders;
CREATE VIEW total AS SELECT sum(cents) AS cents FROM prices;
-- file
DROP VIEW total;
DROP VIEW prices;
ALTER TABLE orders ALTER COLUMN cents TYPE bigint;
CREATE VIEW prices AS SELECT id, cents FROM orders;
CREATE VIEW total AS SELECT sum(cents) AS cents FROM prices;
-- both releases
INSERT INTO orders VALUES (3, 8);
SELECT cents FROM total;
-- nowhere
SELECT 1 FROM total WHERE cents <> 20;
