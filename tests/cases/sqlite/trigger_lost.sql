-- The trigger goes with the column, as with the plain statement, and the plan says so.
-- hazard: rebuilds the table without trigger foos_log

CREATE TABLE foos (id INTEGER PRIMARY KEY, a TEXT);
CREATE TABLE log (foo INTEGER);
CREATE TRIGGER foos_log AFTER INSERT ON foos BEGIN INSERT INTO log VALUES (NEW.id); END;
INSERT INTO foos VALUES (1, 'x');

-- change
CREATE TABLE foos_new (id INTEGER PRIMARY KEY, a VARCHAR(20));
INSERT INTO foos_new (id, a) SELECT id, a FROM foos;
DROP TABLE foos;
ALTER TABLE foos_new RENAME TO foos;

-- nowhere
SELECT name FROM sqlite_schema WHERE type = 'trigger' AND tbl_name = 'foos';
SELECT foo FROM log WHERE rowid > 1;
