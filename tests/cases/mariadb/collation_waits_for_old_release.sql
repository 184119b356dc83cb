-- To the old release, two names stay two rows, although the new collation takes them for one.
-- hazard: other values as duplicates
CREATE TABLE people (id int PRIMARY KEY, name varchar(9) CHARSET latin1 COLLATE latin1_bin, UNIQUE KEY one_name (name));
INSERT INTO people VALUES (1, 'Bar');
-- change
ALTER TABLE people MODIFY name varchar(9) CHARACTER SET utf8mb4 COLLATE utf8mb4_general_ci;
-- old release
REPLACE INTO people (id, name) VALUES (2, 'bar');
DELETE FROM people WHERE id = 2;
-- nowhere
SELECT 1 FROM DUAL WHERE NOT EXISTS (SELECT * FROM people WHERE id = 1);
