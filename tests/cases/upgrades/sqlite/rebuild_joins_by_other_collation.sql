-- 'a' and 'A' are two keys, and the join finds both.
-- gap: name_still_in_use
CREATE TABLE codes (code text PRIMARY KEY, title text);
CREATE TABLE items (code text COLLATE NOCASE);
-- file
CREATE TABLE items_2 (code text COLLATE NOCASE, title text);
INSERT INTO items_2 SELECT i.code, c.title FROM items i LEFT JOIN codes c ON i.code = c.code;
DROP TABLE items;
ALTER TABLE items_2 RENAME TO items;
