-- The rows of a published table cannot be filled without a replica identity, so the change stops before its first step.
-- blocked: publication feed needs a replica identity of t
-- administrator: CREATE PUBLICATION feed FOR ALL TABLES
CREATE TABLE t (a int);
INSERT INTO t VALUES (1);
-- change
ALTER TABLE t ADD id bigserial PRIMARY KEY;
