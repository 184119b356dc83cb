-- A new unique key needs the duplicate gone, and a new table must not refer to a row that is about to go.
-- hazard: rows_deleted_early
-- no hazard: rows_deleted_late
CREATE TABLE tags (id int PRIMARY KEY, name varchar(20));
CREATE TABLE plans (id int PRIMARY KEY);
INSERT INTO tags VALUES (1, 'a'), (2, 'a');
INSERT INTO plans VALUES (1), (2);
-- file
DELETE FROM tags WHERE id = 2;
CREATE UNIQUE INDEX tags_name ON tags (name);
DELETE FROM plans WHERE id = 2;
CREATE TABLE prices (id int PRIMARY KEY, plan_id int, FOREIGN KEY (plan_id) REFERENCES plans (id) ON DELETE CASCADE);
