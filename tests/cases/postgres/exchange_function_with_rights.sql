-- Functions that are dropped and created again are always the application's to call, and never everybody's.

CREATE FUNCTION pay(a int) RETURNS int LANGUAGE sql SECURITY DEFINER AS $$ SELECT a $$;
CREATE FUNCTION refund(a int) RETURNS int LANGUAGE sql AS $$ SELECT -a $$;
REVOKE ALL ON FUNCTION pay(int), refund(int) FROM PUBLIC;
GRANT EXECUTE ON FUNCTION pay(int), refund(int) TO shop_app;

-- change
DROP FUNCTION pay(int);
CREATE FUNCTION pay(a int) RETURNS bigint LANGUAGE sql SECURITY DEFINER AS $$ SELECT a $$;
DROP FUNCTION refund(int);
CREATE FUNCTION refund(a int) RETURNS bigint LANGUAGE sql AS $$ SELECT -pay(a) $$;
REVOKE ALL ON FUNCTION pay(integer), refund FROM PUBLIC;
GRANT EXECUTE ON FUNCTION pay(int) TO shop_app;
GRANT EXECUTE ON FUNCTION public.refund(a int) TO shop_app;

-- always
SELECT pay(1), refund(1);
SELECT 1 / (NOT has_function_privilege('public', oid, 'EXECUTE'))::int FROM pg_proc WHERE proname IN ('pay', 'refund');

-- back
SELECT proname FROM pg_proc WHERE proname IN ('pay', 'refund') AND has_function_privilege('public', oid, 'EXECUTE');
