-- The new release can leave the old column out, and the old release's late row is migrated before the drop.
-- late rows: repeat
CREATE TABLE users (id integer PRIMARY KEY, path text NOT NULL);
INSERT INTO users VALUES (1, 'a');
-- file
ALTER TABLE users ADD COLUMN url text;
UPDATE users SET url = 'file:' || path;
ALTER TABLE users DROP COLUMN path;
-- both releases
INSERT INTO users (id, url) VALUES (2, 'u');
INSERT INTO users (id, path) VALUES (3, 'c');
-- nowhere
SELECT 1 WHERE (SELECT group_concat(url) FROM users) IS NOT 'file:a,u,file:c';
