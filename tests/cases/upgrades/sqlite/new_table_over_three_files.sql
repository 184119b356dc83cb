-- No release sees a table between the files that build it.
CREATE TABLE person (id int NOT NULL PRIMARY KEY, a int NOT NULL, b int);
INSERT INTO person VALUES (1, 10, 100), (2, 20, 200);
-- file
CREATE TABLE fresh (id int NOT NULL PRIMARY KEY, gone int);
-- file
ALTER TABLE fresh ADD COLUMN note int DEFAULT 1 NOT NULL;
ALTER TABLE fresh DROP COLUMN gone;
-- file
ALTER TABLE fresh RENAME COLUMN note TO remark;
