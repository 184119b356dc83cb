-- A backup that gives the values other names is no plain copy.
-- gap: name_still_in_use
CREATE TABLE a (id integer PRIMARY KEY, first text, last text);
-- file
CREATE TEMPORARY TABLE a_backup (id, last, first);
INSERT INTO a_backup SELECT id, first, last FROM a;
DROP TABLE a;
CREATE TABLE a (id integer PRIMARY KEY, first text, last text);
INSERT INTO a SELECT id, first, last FROM a_backup;
DROP TABLE a_backup;
