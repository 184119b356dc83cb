-- A unique index returns under its name on other columns, after a DELETE and a rename. The old one serves upserts until the finish.
CREATE TABLE tag (id int PRIMARY KEY, label text NOT NULL, owner int NOT NULL);
CREATE UNIQUE INDEX tag_key ON tag (label, owner);
INSERT INTO tag VALUES (1, 'a', 1), (2, 'a', 0), (3, 'b', 1);
-- file
DROP INDEX tag_key;
DELETE FROM tag WHERE owner = 0;
ALTER TABLE tag RENAME label TO title;
CREATE UNIQUE INDEX tag_key ON tag (title);
-- both releases
INSERT INTO tag (id, label, owner) VALUES (4, 'a', 1) ON CONFLICT (label, owner) DO NOTHING;
INSERT INTO tag (id, title, owner) VALUES (5, 'b', 2) ON CONFLICT (title) DO NOTHING;
-- nowhere
SELECT * FROM tag WHERE id NOT IN (1, 3);
