-- A new default that the old type cannot hold fails no INSERT while the column is widened.

CREATE TABLE stock (id int PRIMARY KEY, lowest int, highest int NOT NULL DEFAULT 0);
INSERT INTO stock VALUES (1, 2, 3);

-- change
ALTER TABLE stock ALTER COLUMN highest TYPE bigint, ALTER COLUMN highest SET DEFAULT 5000000000;
ALTER TABLE stock ALTER COLUMN lowest TYPE bigint, ALTER COLUMN lowest SET DEFAULT -5000000000;

-- always
INSERT INTO stock (id) SELECT max(id) + 1 FROM stock;

-- nowhere
SELECT * FROM stock WHERE id = (SELECT max(id) FROM stock) AND (lowest, highest) IS DISTINCT FROM (-5000000000, 5000000000);

-- one way
