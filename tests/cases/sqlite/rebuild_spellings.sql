-- A rebuild keeps what a definition says, however it is spelled.
-- hazard: loses its comments, and its triggers may fire in another order
-- one way
CREATE TABLE t ('id' INTEGER, 'a' TEXT COLLATE NOCASE, b$ TEXT COLLATE NOCASE, "current_date" TEXT, g AS ("current_date" || '!'), junk TEXT NOT NULL, PRIMARY KEY ("id" AUTOINCREMENT));
CREATE TABLE log (line TEXT);
CREATE UNIQUE INDEX active ON t (b$) WHERE a = "Open";
CREATE TRIGGER noted AFTER INSERT ON T BEGIN INSERT INTO log VALUES ("Order"), ("Changed"); END;
INSERT INTO t (id, junk) VALUES (9, 'j');
DELETE FROM t;
DELETE FROM log;
-- change
ALTER TABLE t DROP COLUMN junk;
-- afterwards
INSERT OR IGNORE INTO t (a, b$, "current_date") VALUES ('open', 'b', 'c'), ('OPEN', 'B', 'c');
-- nowhere
SELECT 1 WHERE (SELECT group_concat(id || g) FROM t) IS NOT '10c!';
SELECT 1 WHERE (SELECT group_concat(line) FROM log) IS NOT 'Order,Changed';
