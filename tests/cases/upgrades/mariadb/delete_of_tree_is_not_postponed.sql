-- A cascade within a table can reach any depth, so the rows that it takes cannot be noted.
-- hazard: rows_deleted_early
CREATE TABLE pages (id int PRIMARY KEY, parent int, FOREIGN KEY (parent) REFERENCES pages (id) ON DELETE CASCADE);
INSERT INTO pages VALUES (1, NULL), (2, 1), (3, NULL);
-- file
DELETE FROM pages WHERE id = 1;
