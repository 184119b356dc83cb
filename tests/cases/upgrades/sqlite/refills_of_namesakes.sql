-- Each table has its own column of that name filled again.
-- no hazard: required_later
CREATE TABLE books (id integer PRIMARY KEY, title varchar(9));
INSERT INTO books VALUES (1, 'a');
CREATE TABLE loans (id integer PRIMARY KEY);
-- file
ALTER TABLE books ADD site integer;
UPDATE books SET site = 1;
ALTER TABLE loans ADD site integer;
UPDATE loans SET site = 1;
-- file
CREATE TABLE books_2 (id integer PRIMARY KEY, title varchar(9), site integer NOT NULL);
INSERT INTO books_2 (id, title, site) SELECT id, title, site FROM books;
DROP TABLE books;
ALTER TABLE books_2 RENAME TO books;
CREATE TABLE loans_2 (id integer PRIMARY KEY, site integer NOT NULL);
INSERT INTO loans_2 (id, site) SELECT id, site FROM loans;
DROP TABLE loans;
ALTER TABLE loans_2 RENAME TO loans;
-- both releases
INSERT INTO books (id, title) VALUES (2, 'b');
INSERT INTO loans (id) VALUES (1);
