-- A table is rebuilt to add a column and a unique constraint.
CREATE TABLE tag (id INTEGER NOT NULL, name TEXT NOT NULL, PRIMARY KEY (id));
INSERT INTO tag VALUES (1, 'a'), (2, 'b');
-- file
CREATE TABLE _tmp_tag (id INTEGER NOT NULL, name TEXT NOT NULL, slug TEXT, PRIMARY KEY (id), CONSTRAINT tag_slug UNIQUE (slug));
INSERT INTO _tmp_tag (id, name) SELECT tag.id, tag.name FROM tag;
DROP TABLE tag;
ALTER TABLE _tmp_tag RENAME TO tag;
