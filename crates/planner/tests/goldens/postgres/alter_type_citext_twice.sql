CREATE EXTENSION citext;
CREATE TABLE accounts (id int PRIMARY KEY, mail text NOT NULL UNIQUE);
INSERT INTO accounts VALUES (1, 'Ann@x.org'), (2, 'ann@x.org'), (3, 'bob@x.org');
-- blocked: no two rows are duplicates in accounts_mail_key
-- change
ALTER TABLE accounts ALTER COLUMN mail TYPE citext;
