-- PostgreSQL casts text to citext by itself; no directive is needed.
-- blocked: no two rows are duplicates

-- administrator: CREATE EXTENSION citext;
CREATE TABLE accounts (id int PRIMARY KEY, mail text NOT NULL UNIQUE);
INSERT INTO accounts VALUES (1, 'Ann@x.org'), (2, 'ann@x.org'), (3, 'bob@x.org');

-- change
ALTER TABLE accounts ALTER COLUMN mail TYPE citext;
