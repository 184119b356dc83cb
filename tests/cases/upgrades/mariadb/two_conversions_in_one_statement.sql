-- Each `as` directive serves its own clause.
-- twin: UPDATE t SET a = a * 100, b = b * 10
CREATE TABLE t (id int PRIMARY KEY, a int, b int);
INSERT INTO t VALUES (1, 1, 2);
-- file
-- lockstep: as b_tenths using b * 10 back b_tenths DIV 10
-- lockstep: as a_cents using a * 100 back a_cents DIV 100
ALTER TABLE t CHANGE a a_cents bigint, CHANGE b b_tenths bigint;
