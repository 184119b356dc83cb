-- Before the finish, the star would take the dropped column too.
-- gap: depends_on_late_step
CREATE TABLE users (id int PRIMARY KEY, name text, fax text);
CREATE TABLE comments (id int PRIMARY KEY, user_id int, body text);
-- file
ALTER TABLE users DROP COLUMN fax;
CREATE VIEW signed AS SELECT u.*, c.body FROM comments c JOIN public.users AS u ON u.id = c.user_id;
