-- A second column would get other labels.
-- refused: shows a `?`
CREATE TABLE items (id int PRIMARY KEY, mood enum('😀', 'none')) CHARSET utf8mb4;
-- change
ALTER TABLE items RENAME COLUMN mood TO face;
