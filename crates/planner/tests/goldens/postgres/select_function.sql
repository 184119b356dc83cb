CREATE TABLE events (id bigint, year int) PARTITION BY LIST (year);
CREATE FUNCTION add_year(year int) RETURNS void LANGUAGE plpgsql AS $$
BEGIN EXECUTE format('CREATE TABLE public.%I PARTITION OF public.events FOR VALUES IN (%s)', 'events_' || year, year); END $$;
-- change
-- lockstep: revert DROP TABLE events_2030
SELECT add_year(2030);
