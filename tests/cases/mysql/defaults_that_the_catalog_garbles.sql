-- The server's catalog prints `?` for an emoji, and cuts bytes off at a zero.
CREATE TABLE items (
  id int PRIMARY KEY,
  mood varchar(9) DEFAULT 'why? 😀',
  face varchar(9) DEFAULT (concat('ä?', '😀')),
  mark varbinary(9) NOT NULL DEFAULT x'ff00fe',
  blank varbinary(9) NOT NULL DEFAULT '',
  kind enum('binary', 'text') DEFAULT 'binary'
) CHARSET utf8mb4;
INSERT INTO items (id) VALUES (1);
-- change
ALTER TABLE items RENAME COLUMN mood TO mood2, RENAME COLUMN mark TO mark2, RENAME COLUMN blank TO blank2, RENAME COLUMN kind TO kind2;
ALTER TABLE items ALTER COLUMN face SET DEFAULT 'none';
-- afterwards
INSERT INTO items (id) VALUES (2);
-- nowhere
SELECT 1 FROM items HAVING count(DISTINCT hex(mood2), mark2, blank2, kind2) <> 1;
-- back
INSERT INTO items (id) VALUES (3);
SELECT 1 FROM items WHERE id <> 2 HAVING count(DISTINCT hex(mood), hex(face), mark, blank, kind) <> 1;
