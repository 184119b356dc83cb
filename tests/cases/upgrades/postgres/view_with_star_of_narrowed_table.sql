-- The star stands for the columns that stay, so the view need not wait for the drop.
CREATE TABLE users (id int PRIMARY KEY, name text, fax text);
CREATE TABLE comments (id int PRIMARY KEY, user_id int, body text);
-- file
ALTER TABLE users DROP COLUMN fax;
CREATE VIEW signed AS SELECT u.*, c.body FROM comments c JOIN public.users AS u ON u.id = c.user_id;
