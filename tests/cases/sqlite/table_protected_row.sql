-- A trigger keeps a row under the old name that was deleted under the new one.
-- blocked later: the copy has no row that u lacks
-- fails anyway: different numbers of rows
CREATE TABLE t (id INTEGER PRIMARY KEY);
CREATE TRIGGER keep BEFORE DELETE ON t BEGIN SELECT RAISE(IGNORE); END;
INSERT INTO t VALUES (1);
-- change
ALTER TABLE t RENAME TO u;
-- meanwhile
DELETE FROM u;
