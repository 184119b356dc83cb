-- What follows a wider type comes first: a key, NULL, a default and a new name.
-- hazard: default_changes
CREATE TABLE stock (id int PRIMARY KEY, amount int NOT NULL DEFAULT 1, code int NOT NULL);
INSERT INTO stock VALUES (1, 5, 10), (2, 6, 20);
-- file
ALTER TABLE stock ALTER amount TYPE bigint;
ALTER TABLE stock ALTER code TYPE bigint;
-- file
ALTER TABLE stock ALTER amount SET DEFAULT 7;
CREATE UNIQUE INDEX stock_code ON stock (code);
ALTER TABLE stock ALTER code DROP NOT NULL;
ALTER TABLE stock RENAME code TO number;
-- both releases
INSERT INTO stock (id, number) VALUES (3, NULL);
INSERT INTO stock (id, number, amount) VALUES (4, 10, 0) ON CONFLICT (number) DO UPDATE SET amount = 9;
-- nowhere
SELECT * FROM stock WHERE amount <> CASE id WHEN 1 THEN 9 WHEN 2 THEN 6 WHEN 3 THEN 7 ELSE -1 END;
