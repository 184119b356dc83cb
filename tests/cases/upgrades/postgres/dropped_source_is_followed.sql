-- Only the old release writes a source that is dropped, and its write is the later one. The source that stays is not followed.
-- hazard: follows_update
-- no hazard: writes_after_copy_lost
CREATE TABLE page (id int PRIMARY KEY, site text NOT NULL, title text NOT NULL);
INSERT INTO page VALUES (1, 'a', 'x'), (2, 'a', 'x'), (3, 'a', 'x'), (4, 'a', 'x');
-- file
ALTER TABLE page ADD path text NOT NULL DEFAULT '';
UPDATE page SET path = site || '/' || title;
ALTER TABLE page DROP title;
-- both releases
UPDATE page SET title = 'old' WHERE id = 1;
UPDATE page SET site = 'b' WHERE id IN (2, 3);
UPDATE page SET title = 'old' WHERE id = 3;
UPDATE page SET path = '' WHERE id = 4;
UPDATE page SET title = title;
INSERT INTO page (id, site, title) VALUES (5, 'a', 'old');
INSERT INTO page (id, site, path) VALUES (6, 'a', '');
-- nowhere
SELECT 1 WHERE (SELECT string_agg(path, ',' ORDER BY id) FROM page) IS DISTINCT FROM 'a/old,a/x,b/old,,a/old,';
