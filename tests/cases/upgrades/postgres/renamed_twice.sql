-- A column and a table get their last names at once.
CREATE TABLE person (id int PRIMARY KEY, mail text);
CREATE TABLE note (id int PRIMARY KEY);
INSERT INTO person VALUES (1, 'a');
-- file
ALTER TABLE person RENAME COLUMN mail TO email;
ALTER TABLE note RENAME TO memo;
-- file
ALTER TABLE person RENAME COLUMN email TO address;
ALTER TABLE memo RENAME TO remark;
-- both releases
INSERT INTO person (id, mail) VALUES (2, 'old');
INSERT INTO person (id, address) VALUES (3, 'new');
INSERT INTO note VALUES (1);
INSERT INTO remark VALUES (2);
-- nowhere
SELECT 1 WHERE (SELECT string_agg(address, ' ' ORDER BY id) FROM person) IS DISTINCT FROM 'a old new';
