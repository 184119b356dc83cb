-- Only the server knows what a range type is made of.
-- refused: type public.span uses public.amount
CREATE DOMAIN amount AS int;
CREATE TYPE span AS RANGE (subtype = amount);
CREATE TABLE t (id int PRIMARY KEY, allowed span);

-- change
ALTER DOMAIN amount SET NOT NULL;
