-- Withdraws what `PUBLIC` and default privileges have given to other roles on Lockstep's objects in one schema. They may go on reading,
-- as backups and subscriptions do. Changes and locks nothing if all is in order.
DECLARE
    path pg_catalog.text := pg_catalog.current_setting('search_path');
    members pg_catalog.oid[];
    one record;
BEGIN
    PERFORM pg_catalog.set_config('search_path', 'pg_catalog, pg_temp', true);
    members := ARRAY(SELECT objid FROM pg_depend WHERE refclassid = 'pg_namespace'::regclass AND refobjid = to_regnamespace({schema}));

    FOR one IN
        WITH objects (kind, name, owner, rights) AS (
            SELECT 'TABLE', oid::regclass::text, relowner, relacl FROM pg_class
            WHERE oid = ANY (members) AND ({is_own_schema} OR relname ~ '^lockstep_(meta$|ledger$|copied_|kept_)')
            UNION ALL SELECT 'ROUTINE', oid::regprocedure::text, proowner, coalesce(proacl, acldefault('f', proowner)) FROM pg_proc
            WHERE oid = ANY (members) AND {is_own_schema}
            UNION ALL SELECT 'SCHEMA', quote_ident(nspname), nspowner, nspacl FROM pg_namespace WHERE nspname = 'lockstep' AND {is_own_schema})
        SELECT kind, name, string_agg(privilege_type, ', ') AS privileges, coalesce(nullif(grantee, 0)::regrole::text, 'PUBLIC') AS whom
        FROM objects, aclexplode(rights)
        WHERE pg_has_role(owner, 'USAGE') AND grantee <> owner AND (kind, privilege_type) NOT IN (('TABLE', 'SELECT'), ('SCHEMA', 'USAGE'))
            -- A subscription may write with its owner's rights.
            AND NOT (privilege_type IN ('INSERT', 'UPDATE', 'DELETE', 'TRUNCATE') AND EXISTS (
                SELECT FROM pg_subscription JOIN pg_database ON pg_database.oid = subdbid
                WHERE datname = current_database() AND pg_has_role(subowner, nullif(grantee, 0), 'USAGE')
                    AND NOT pg_has_role(subowner, owner, 'USAGE')))
        GROUP BY kind, name, grantee
    LOOP
        EXECUTE format('REVOKE %s ON %s %s FROM %s CASCADE', one.privileges, one.kind, one.name, one.whom);
    END LOOP;

    -- `pg_write_all_data` needs no grant, so a trigger refuses all but the table's owner and a subscription's first copy. A subscription's
    -- other writes fire no statement trigger. The condition raises the error itself, so a tenant's dump needs no function of Lockstep.
    -- The name has the table's id, because a restore that is still running may be about to create the dump's own trigger.
    FOR one IN
        SELECT oid::regclass AS relation, 'lockstep_agent_only_' || oid AS name FROM pg_class
        WHERE oid = ANY (members) AND pg_has_role(relowner, 'USAGE')
            AND relname ~ CASE WHEN {is_own_schema} THEN '^(meta|ledger|changed)$' ELSE '^lockstep_(meta|ledger)$' END
            AND NOT EXISTS (SELECT FROM pg_trigger WHERE tgrelid = pg_class.oid AND tgname ^@ 'lockstep_agent_only_')
            -- The ledger cannot be altered from within its own trigger.
            AND (relname <> 'ledger' OR pg_trigger_depth() = 0)
        ORDER BY relname DESC
    LOOP
        EXECUTE format($trigger$
            CREATE TRIGGER %1$I BEFORE INSERT OR UPDATE OR DELETE OR TRUNCATE ON %2$s FOR EACH STATEMENT WHEN (CASE
                WHEN has_table_privilege(%2$L::regclass, 'TRUNCATE WITH GRANT OPTION') THEN false
                WHEN has_table_privilege(%2$L::regclass, 'TRUNCATE') AND current_setting('session_replication_role') = 'replica' THEN false
                ELSE concat('permission denied: only the agent may write the tables of Lockstep, not ', current_user)::boolean
            END) EXECUTE FUNCTION suppress_redundant_updates_trigger();
            ALTER TABLE %2$s ENABLE ALWAYS TRIGGER %1$I$trigger$, one.name, one.relation);
    END LOOP;
    PERFORM set_config('search_path', path, true);
END
