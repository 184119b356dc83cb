-- The upserts of both releases find their keys.
CREATE TABLE books (id int NOT NULL PRIMARY KEY, site text NOT NULL);
-- file
CREATE TABLE books_2 (id int NOT NULL, site text NOT NULL, PRIMARY KEY (id, site));
INSERT INTO books_2 SELECT * FROM books;
DROP TABLE books;
ALTER TABLE books_2 RENAME TO books;
-- both releases
INSERT INTO books VALUES (1, 'a') ON CONFLICT (id) DO NOTHING;
INSERT INTO books VALUES (1, 'a') ON CONFLICT (id, site) DO NOTHING;
