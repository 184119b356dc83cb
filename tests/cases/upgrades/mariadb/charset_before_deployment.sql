-- A copy by triggers gives the table its character set before the new release starts.
CREATE TABLE t (id int PRIMARY KEY, a varchar(20)) CHARSET latin1;
INSERT INTO t VALUES (1, 'a');
-- file
-- lockstep: copy
ALTER TABLE t CONVERT TO CHARACTER SET utf8mb4 COLLATE utf8mb4_general_ci;
-- both releases
INSERT INTO t VALUES (2, '😀');
