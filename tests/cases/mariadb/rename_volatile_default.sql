-- A default that differs from row to row reaches the new name late, and the plan says so.
-- hazard: `SET token = DEFAULT`
CREATE TABLE t (id int PRIMARY KEY, code varchar(40) DEFAULT (uuid()));
INSERT INTO t VALUES (1, 'a');

-- change
ALTER TABLE t RENAME COLUMN code TO token;

-- afterwards
UPDATE t SET token = DEFAULT;

-- nowhere
SELECT * FROM t WHERE token IS NULL;
