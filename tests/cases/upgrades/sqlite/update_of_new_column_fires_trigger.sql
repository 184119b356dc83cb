-- A rollback drops the column, but would leave what the trigger has written.
-- hazard: irreversible
CREATE TABLE posts (id integer PRIMARY KEY);
CREATE TABLE cache (id integer PRIMARY KEY);
CREATE TRIGGER stale AFTER UPDATE ON posts BEGIN DELETE FROM cache; END;
-- file
ALTER TABLE posts ADD score integer;
WITH one AS (SELECT 1 AS n) UPDATE posts SET score = (SELECT n FROM one);
