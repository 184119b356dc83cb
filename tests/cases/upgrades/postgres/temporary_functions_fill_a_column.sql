-- They stay until the fill trigger and the late rows no longer need them.
CREATE TABLE page (id int PRIMARY KEY, title text NOT NULL);
INSERT INTO page VALUES (1, 'A B');
-- file
CREATE FUNCTION pg_temp.folded(words text) RETURNS text LANGUAGE sql IMMUTABLE AS $$ SELECT lower(words) $$;
CREATE FUNCTION pg_temp.slug_of(words text) RETURNS text LANGUAGE plpgsql IMMUTABLE AS $$
BEGIN
  RETURN replace(pg_temp.folded(words), ' ', '-');
END $$;
ALTER TABLE page ADD slug text;
UPDATE page SET slug = pg_temp.slug_of(title);
ALTER TABLE page ALTER slug SET NOT NULL;
-- both releases
INSERT INTO page (id, title) VALUES (2, 'C D');
-- nowhere
SELECT * FROM page WHERE (id, slug) NOT IN ((1, 'a-b'), (2, 'c-d'));
