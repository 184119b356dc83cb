-- An UPDATE fires the table's trigger once under either name, whether or not it changes a value.
CREATE TABLE t (id TEXT PRIMARY KEY, a TEXT);
CREATE TABLE log (line TEXT);
CREATE TRIGGER noted AFTER UPDATE ON t BEGIN INSERT INTO log VALUES (NEW.a); END;
INSERT INTO t VALUES ('k', 'x');
-- change
ALTER TABLE t RENAME TO u;
-- meanwhile
UPDATE u SET a = a;
UPDATE u SET a = 'y';
UPDATE t SET a = 'z';
UPDATE t SET a = a;
PRAGMA recursive_triggers = ON;
UPDATE u SET a = a;
PRAGMA recursive_triggers = OFF;
-- nowhere
SELECT group_concat(line) FROM log HAVING group_concat(line) IS NOT 'x,y,z,z,z';
