-- A column is renamed, loses its duplicates and gets a key.
-- hazard: rows_deleted_early
CREATE TABLE labels (id int PRIMARY KEY, txt text NOT NULL);
INSERT INTO labels VALUES (1, 'a'), (2, 'a'), (3, 'b');
-- file
ALTER TABLE labels RENAME COLUMN txt TO title;
-- file
DELETE FROM labels later USING labels earlier WHERE later.id > earlier.id AND later.title = earlier.title;
ALTER TABLE labels ADD CONSTRAINT one_title UNIQUE (title);
-- both releases
INSERT INTO labels (id, txt) VALUES (4, 'c');
INSERT INTO labels (id, title) VALUES (5, 'c'), (6, 'd') ON CONFLICT (title) DO NOTHING;
-- nowhere
SELECT 1 FROM labels HAVING string_agg(id || title, ' ' ORDER BY id) <> '1a 3b 4c 6d';
