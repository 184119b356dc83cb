-- A rebuild by script keeps the script's comments, constraint names and order of triggers. SQLite fires the newest trigger first.
CREATE TABLE t (id INTEGER PRIMARY KEY, a TEXT);
CREATE TABLE log (line TEXT);
INSERT INTO t VALUES (1, 'x');
-- change
CREATE TABLE IF NOT EXISTS t_new (
    id INTEGER PRIMARY KEY, -- never reused
    a VARCHAR(20) /* short */ CONSTRAINT filled CHECK (a<>'')
);
INSERT INTO t_new SELECT id, a FROM t;
DROP TABLE t;
ALTER TABLE t_new RENAME TO t;
CREATE TRIGGER z AFTER INSERT ON t BEGIN /* second */ INSERT INTO log VALUES ('z'); END;
CREATE TRIGGER a AFTER INSERT ON t BEGIN INSERT INTO log VALUES ('a'); END;
-- afterwards
INSERT INTO t VALUES (2, 'y');
-- nowhere
SELECT group_concat(line) FROM log HAVING group_concat(line) IS NOT 'a,z';
SELECT sql FROM sqlite_schema WHERE name = 't' AND sql NOT LIKE '%never reused%short */ CONSTRAINT filled CHECK (a<>'''')%';
SELECT sql FROM sqlite_schema WHERE name = 'z' AND sql NOT LIKE '%second%';
