-- The rights of a new object do not overtake those of its whole schema.
-- hazard: until the finish, clients keep EXECUTE

-- change
CREATE FUNCTION pay() RETURNS int LANGUAGE sql AS $$ SELECT 1 $$;
REVOKE EXECUTE ON ALL FUNCTIONS IN SCHEMA public FROM shop_app, PUBLIC;
GRANT EXECUTE ON FUNCTION pay() TO shop_app;

-- afterwards
SELECT pay();
