-- IS DISTINCT FROM survives a rebuild wherever it stands, also beside a column that is called "from".
-- one way
CREATE TABLE t (id INTEGER PRIMARY KEY, "from" TEXT, b TEXT, g AS ("from" IS DISTINCT FROM b), CHECK (b IS DISTINCT FROM 'bad'));
CREATE TABLE log (line TEXT);
CREATE UNIQUE INDEX one_each ON t (b, "from" IS NOT DISTINCT FROM b) WHERE b IS DISTINCT FROM 'many';
CREATE VIEW moved AS SELECT id FROM t WHERE "from" IS DISTINCT FROM b;
CREATE TRIGGER noted AFTER UPDATE ON t WHEN NEW.b IS DISTINCT FROM OLD.b BEGIN INSERT INTO log VALUES (NEW.b); END;
INSERT INTO t VALUES (1, 'x', NULL), (2, 'y', 'y');
-- change
ALTER TABLE t ADD COLUMN made TEXT DEFAULT CURRENT_TIMESTAMP;
-- always
INSERT OR REPLACE INTO t ("from", b) VALUES ('y', 'y');
-- afterwards
UPDATE t SET b = 'z' WHERE id = 1;
INSERT OR IGNORE INTO t (b) VALUES ('bad');
-- nowhere
SELECT 1 WHERE (SELECT group_concat(g) FROM (SELECT g FROM t ORDER BY id)) IS NOT '1,0';
SELECT 1 WHERE (SELECT group_concat(id) FROM moved) IS NOT '1';
SELECT 1 WHERE (SELECT group_concat(line) FROM log) IS NOT 'z';
