-- A directive's function is found, whatever search path the client has.
CREATE FUNCTION slug(title text) RETURNS text LANGUAGE sql IMMUTABLE AS $$ SELECT lower(title) $$;
CREATE TABLE posts (id int PRIMARY KEY, title text NOT NULL);
-- change
-- lockstep: backfill path = slug(title)
ALTER TABLE posts ADD path text NOT NULL;
-- meanwhile
SET search_path = '';
INSERT INTO public.posts (id, title) VALUES (1, 'News');
-- nowhere
SELECT id FROM posts WHERE path <> 'news';
