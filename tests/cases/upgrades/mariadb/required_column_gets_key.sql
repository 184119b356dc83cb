-- The key would reject the old release's second insert.
-- gap: depends_on_late_step
CREATE TABLE tags (id int PRIMARY KEY, code varchar(20) NOT NULL DEFAULT '');
INSERT INTO tags VALUES (1, 'a');
-- file
ALTER TABLE tags ADD name varchar(20) NOT NULL;
UPDATE tags SET name = code;
ALTER TABLE tags ADD UNIQUE KEY by_name (name);
