-- In a column without a type, 1.0 is not the default 1.
CREATE TABLE t (id INTEGER PRIMARY KEY, a DEFAULT 1);
-- change
ALTER TABLE t RENAME COLUMN a TO b;
-- meanwhile
INSERT INTO t (a) VALUES (1.0);
INSERT INTO t (b) VALUES (1.0);
-- nowhere
SELECT id FROM t WHERE typeof(b) <> 'real';
