-- Triggers cannot tell rows without a key apart.
-- blocked later: every row of u is in its copy
-- fails anyway: the same number of rows
CREATE TABLE t (k TEXT PRIMARY KEY, a TEXT);
INSERT INTO t VALUES ('k', 'x');
-- change
ALTER TABLE t RENAME TO u;
-- meanwhile
INSERT INTO u VALUES (NULL, 'y'), (NULL, 'z');
