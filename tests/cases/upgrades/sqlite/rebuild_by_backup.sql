-- As SQLite's FAQ and Doctrine write a rebuild.
CREATE TABLE a (id integer PRIMARY KEY, name text, fax text);
CREATE TABLE b (id integer PRIMARY KEY, name text NOT NULL);
CREATE INDEX b_name ON b (name);
INSERT INTO a VALUES (1, 'x', 'y');
INSERT INTO b VALUES (1, 'x');
-- file
CREATE TEMPORARY TABLE a_backup (id, name);
INSERT INTO a_backup SELECT id, name FROM a;
DROP TABLE a;
CREATE TABLE a (id integer PRIMARY KEY, name text);
INSERT INTO a SELECT * FROM a_backup;
DROP TABLE a_backup;
-- file
CREATE TEMPORARY TABLE __temp__b AS SELECT id, name FROM b;
DROP TABLE b;
CREATE TABLE b (id integer PRIMARY KEY, name text, city text);
INSERT INTO b (id, name) SELECT id, name FROM __temp__b;
DROP TABLE __temp__b;
CREATE INDEX b_name ON b (name);
-- both releases
INSERT INTO a (id, name, fax) VALUES (2, 'x', 'z');
INSERT INTO b (id, city) VALUES (2, 'x');
-- nowhere
SELECT 1 WHERE (SELECT count(*) FROM a WHERE name = 'x') <> 2;
SELECT 1 WHERE (SELECT count(*) FROM b WHERE coalesce(name, city) = 'x') <> 2;
