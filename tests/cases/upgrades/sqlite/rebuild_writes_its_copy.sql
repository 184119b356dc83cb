-- A rebuild adds rows to its copy, and fills a column there.
CREATE TABLE notes (id integer PRIMARY KEY, body text NOT NULL);
CREATE TABLE drafts (id integer PRIMARY KEY);
INSERT INTO notes VALUES (1, 'a');
INSERT INTO drafts VALUES (1), (2);
-- file
CREATE TABLE next (id integer PRIMARY KEY, body text, size integer);
INSERT INTO next (id, body) SELECT id, body FROM notes;
INSERT INTO next (id) SELECT id FROM drafts WHERE id NOT IN (SELECT next.id FROM next);
UPDATE next SET size = length(body);
DROP TABLE notes;
ALTER TABLE next RENAME TO notes;
-- both releases
INSERT INTO notes (id, body) VALUES (3, 'c');
INSERT INTO notes (id, size) VALUES (4, 9);
-- nowhere
VALUES (1, 'a', 1), (2, NULL, NULL), (3, 'c', NULL), (4, NULL, 9) EXCEPT SELECT id, body, size FROM notes;
