-- How many rows this session has written lately, in the catalog and in the application's tables. Only differences within a transaction count.
CREATE OR REPLACE FUNCTION lockstep.writes(OUT of_catalog numeric, OUT of_tables numeric)
LANGUAGE sql SET search_path = pg_catalog, pg_temp AS $$
    SELECT coalesce(sum(written) FILTER (WHERE oid < 16384 AND relname !~ '^pg_(statistic$|statistic_ext_data|largeobject)'), 0),
        coalesce(sum(written) FILTER (WHERE oid >= 16384 AND relpersistence = 'p' AND relnamespace <> 'lockstep'::regnamespace), 0)
    FROM pg_class, LATERAL (
        SELECT pg_stat_get_xact_tuples_inserted(oid) + pg_stat_get_xact_tuples_updated(oid) + pg_stat_get_xact_tuples_deleted(oid)
    ) AS counted (written)
    WHERE relkind = 'r'
$$;
