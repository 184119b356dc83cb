-- Only the server knows which overload of a function a view calls.
-- refused: view public.labels uses public.label(integer)
CREATE TABLE t (id int PRIMARY KEY);
CREATE FUNCTION label(int) RETURNS text LANGUAGE sql AS $$ SELECT 'number' $$;
CREATE FUNCTION label(text) RETURNS text LANGUAGE sql AS $$ SELECT 'text' $$;
CREATE VIEW labels AS SELECT label(id) FROM t;

-- change
DROP FUNCTION label(int);
