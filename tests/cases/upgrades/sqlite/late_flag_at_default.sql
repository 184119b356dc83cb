-- The old release's late row has the default of the dropped flag, and is migrated. A value that the new release has reset stays.
-- late rows: repeat
-- late rows: keep
CREATE TABLE posts (id int NOT NULL PRIMARY KEY, is_public boolean NOT NULL DEFAULT false);
INSERT INTO posts VALUES (1, true), (2, false);
-- file
ALTER TABLE posts ADD visibility varchar(9) NOT NULL DEFAULT 'public';
UPDATE posts AS p SET visibility = 'private' WHERE NOT p.is_public;
ALTER TABLE posts DROP COLUMN is_public;
-- both releases
INSERT INTO posts (id, is_public) VALUES (3, false);
INSERT INTO posts (id, visibility) VALUES (4, 'team');
UPDATE posts SET visibility = 'public' WHERE id = 2;
-- nowhere
SELECT 1 FROM posts WHERE visibility <> CASE id WHEN 3 THEN 'private' WHEN 4 THEN 'team' ELSE 'public' END;
