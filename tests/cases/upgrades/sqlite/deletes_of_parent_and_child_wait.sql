-- Two DELETEs that depend on each other both wait, and the old release still writes a child of their rows.
-- hazard: rows_deleted_late
-- no hazard: rows_deleted_early
CREATE TABLE plans (id int PRIMARY KEY);
CREATE TABLE prices (id int PRIMARY KEY, plan_id int, FOREIGN KEY (plan_id) REFERENCES plans (id));
INSERT INTO plans VALUES (1), (2);
INSERT INTO prices VALUES (1, 1), (2, 2);
-- file
DELETE FROM prices WHERE plan_id = 1;
DELETE FROM plans WHERE id = 1;
-- both releases
INSERT INTO prices VALUES (3, 1);
-- waits for
DELETE FROM prices WHERE id = 3;
-- nowhere
SELECT id FROM plans WHERE id = 1;
