-- What comes with a wider type, or follows it, comes first: a key, a default and new names.
-- hazard: default_changes
CREATE TABLE stock (id int PRIMARY KEY, label varchar(40) NOT NULL, price decimal(8,2) NOT NULL DEFAULT 1);
INSERT INTO stock VALUES (1, 'a', 5), (2, 'b', 6);
-- file
ALTER TABLE stock MODIFY label varchar(191) NOT NULL, ADD UNIQUE stock_label (label);
ALTER TABLE stock MODIFY price decimal(12,2) NOT NULL DEFAULT 1;
-- file
ALTER TABLE stock ALTER price SET DEFAULT 7;
ALTER TABLE stock RENAME COLUMN label TO title;
-- both releases
INSERT INTO stock (id, title) VALUES (3, 'c');
INSERT INTO stock (id, title) VALUES (4, 'a') ON DUPLICATE KEY UPDATE price = 9;
-- nowhere
SELECT * FROM stock WHERE price <> CASE id WHEN 1 THEN 9 WHEN 2 THEN 6 WHEN 3 THEN 7 ELSE -1 END;
