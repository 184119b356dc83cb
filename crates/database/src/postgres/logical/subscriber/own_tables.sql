-- A partial subscriber may have a table of its own with the name of a publisher's table. No message may change it while it has rows.

-- An empty view of this name records that a table got its rows from the publisher, although it is no longer published.
CREATE OR REPLACE PROCEDURE lockstep.note_formerly_published(relation oid) LANGUAGE plpgsql SET search_path = pg_catalog, pg_temp AS $$
DECLARE
    outdated regclass;
BEGIN
    FOR outdated IN SELECT oid FROM pg_class AS note WHERE relnamespace = 'lockstep'::regnamespace AND relname ^@ 'formerly_published_'
        AND NOT EXISTS (SELECT FROM pg_class WHERE note.relname = 'formerly_published_' || oid)
    LOOP
        EXECUTE format('DROP VIEW %s', outdated);
    END LOOP;
    EXECUTE format('CREATE OR REPLACE VIEW lockstep.formerly_published_%s AS SELECT', relation);
END $$;

-- Partitions and child tables count as parts of their parents.
CREATE OR REPLACE FUNCTION lockstep.own_tables() RETURNS SETOF oid LANGUAGE sql SET search_path = pg_catalog, pg_temp AS $$
    SELECT oid FROM pg_class
    WHERE relkind IN ('r', 'p') AND oid >= 16384 AND relpersistence <> 't' AND relnamespace <> 'lockstep'::regnamespace
        AND to_regclass('lockstep.formerly_published_' || oid) IS NULL
    EXCEPT SELECT inhrelid FROM pg_inherits
    EXCEPT SELECT coalesce(pg_partition_root(one.srrelid), one.srrelid) FROM pg_subscription_rel one
        JOIN pg_subscription_rel ledger USING (srsubid) WHERE ledger.srrelid = 'lockstep.ledger'::regclass
$$;

-- Differs after a table is renamed or dropped, or its columns, checks, unique keys or partitions are changed. Takes no lock.
CREATE OR REPLACE FUNCTION lockstep.table_shape(relation oid) RETURNS text LANGUAGE sql SET search_path = pg_catalog, pg_temp AS $$
    SELECT (relnamespace, relname, relchecks,
        ARRAY(SELECT (attname, atttypid, atttypmod, attnotnull, atthasdef) FROM pg_attribute WHERE attrelid = relation ORDER BY attnum),
        ARRAY(SELECT indexrelid FROM pg_index WHERE indrelid = relation AND indisunique ORDER BY 1),
        ARRAY(SELECT inhrelid FROM pg_inherits WHERE inhparent = relation ORDER BY 1))::text
    FROM pg_class WHERE oid = relation
$$;

CREATE OR REPLACE PROCEDURE lockstep.refuse_own_rows(relations regclass[]) LANGUAGE plpgsql
SET search_path = pg_catalog, pg_temp SET lock_timeout = '100ms' AS $$
DECLARE
    one regclass;
    has_rows boolean;
BEGIN
    FOR one IN SELECT own FROM lockstep.own_tables() AS own WHERE own = ANY (relations) LOOP
        EXECUTE format('LOCK TABLE %s IN SHARE MODE', one);
        IF row_security_active(one) THEN
            has_rows := pg_relation_size(one) > 0 OR EXISTS (SELECT FROM pg_partition_tree(one) WHERE pg_relation_size(relid) > 0);
        ELSE
            EXECUTE format('SELECT EXISTS (SELECT FROM %s)', one) INTO has_rows;
        END IF;
        IF has_rows THEN
            RAISE 'the step changes %, whose rows did not come from the publisher; rename that table, or move it to another schema', one;
        END IF;
    END LOOP;
END $$;

-- Only running the items shows which tables they change. If they change an own table, they are undone, to see whether it has rows.
CREATE OR REPLACE PROCEDURE lockstep.run_message(items jsonb, default_settings jsonb) LANGUAGE plpgsql
SET search_path = pg_catalog, pg_temp SET jit = off AS $$
DECLARE
    shapes jsonb;
    children oid[];
    changed regclass[];
    one regclass;
BEGIN
    IF NOT lockstep.is_partial() THEN
        CALL lockstep.run_items(items, default_settings);
        RETURN;
    END IF;

    shapes := (SELECT jsonb_object_agg(own, lockstep.table_shape(own)) FROM lockstep.own_tables() AS own);
    children := ARRAY(SELECT inhrelid FROM pg_inherits);
    BEGIN
        CALL lockstep.run_items(items, default_settings);
        changed := ARRAY(SELECT DISTINCT relation FROM pg_locks WHERE pid = pg_backend_pid() AND shapes ? relation::text
            AND shapes ->> relation::text IS DISTINCT FROM lockstep.table_shape(relation));
        IF changed <> '{}' THEN RAISE SQLSTATE 'LS003'; END IF;
    EXCEPTION WHEN SQLSTATE 'LS003' THEN
        CALL lockstep.refuse_own_rows(changed);
        CALL lockstep.run_items(items, default_settings);
    END;

    FOR one IN SELECT oid FROM pg_class WHERE oid = ANY (children) AND relkind IN ('r', 'p') EXCEPT SELECT inhrelid FROM pg_inherits LOOP
        CALL lockstep.note_formerly_published(one);
    END LOOP;
END $$;
