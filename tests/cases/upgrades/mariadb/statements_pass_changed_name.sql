-- A CHANGE that only renames is a rename.
-- hazard: default_changes
CREATE TABLE t (id int PRIMARY KEY, age int, nick varchar(40));
INSERT INTO t VALUES (1, 1, 'a');
-- file
ALTER TABLE t CHANGE age years int;
-- file
ALTER TABLE t ALTER years SET DEFAULT 7;
ALTER TABLE t ADD city varchar(20) AFTER years;
-- both releases
INSERT INTO t (id, city) VALUES (2, 'x');
INSERT INTO t (id, age) VALUES (3, 3);
-- nowhere
SELECT * FROM t WHERE NOT years <=> ELT(id, 1, 7, 3);
