-- SQLite renames a view's column along with that of its table, so the new release expects the last name.
CREATE TABLE person (id integer PRIMARY KEY, nick text);
INSERT INTO person VALUES (1, 'ann');
-- file
CREATE VIEW names AS SELECT id, nick FROM person;
-- file
ALTER TABLE person RENAME COLUMN nick TO login;
-- both releases
INSERT INTO person (id, nick) SELECT 2, login || '2' FROM names;
-- nowhere
SELECT * FROM names WHERE login IS NOT CASE id WHEN 1 THEN 'ann' ELSE 'ann2' END;
