-- A new table is filled from a column that gets its wider type only in the finish.
-- late rows: repeat
CREATE TABLE stock (id int PRIMARY KEY, amount int NOT NULL);
INSERT INTO stock VALUES (1, 5), (2, 6);
-- file
ALTER TABLE stock MODIFY amount bigint NOT NULL;
CREATE TABLE history (id int PRIMARY KEY, amount bigint NOT NULL);
INSERT INTO history (id, amount) SELECT id, amount FROM stock;
-- both releases
INSERT INTO stock VALUES (3, 7);
-- nowhere
SELECT * FROM stock LEFT JOIN history USING (id, amount) WHERE history.id IS NULL;
