-- Sends DDL to subscribers. A message has the `tables` of its step, and `items`. Beside the fields of `Item`, an item has its `settings`,
-- and may be `only` for the subscribers of some publications, or for all `except` them.
-- Settings named `lockstep.*` carry values from one call to the next, within a transaction.

CREATE OR REPLACE PROCEDURE lockstep.queue(item jsonb) LANGUAGE plpgsql SET search_path = pg_catalog, pg_temp AS $$
DECLARE
    queued jsonb := coalesce(nullif(current_setting('lockstep.queued', true), ''), '[]');
BEGIN
    PERFORM set_config('lockstep.queued', (queued || item)::text, true);
END $$;

-- Puts the queued items into the stream. No other session ever sees the row.
CREATE OR REPLACE PROCEDURE lockstep.send(tables jsonb) LANGUAGE plpgsql SET search_path = pg_catalog, pg_temp AS $$
DECLARE
    queued jsonb := nullif(current_setting('lockstep.queued', true), '');
BEGIN
    IF queued IS NOT NULL THEN
        INSERT INTO lockstep.ledger (version, hash, step_name, state, kind, fence, cursor, rows_done, rows_written, batches)
        VALUES (-pg_backend_pid(), '', 'message to subscribers', 'accepted', 'accept', 0,
            jsonb_build_object('tables', tables, 'items', queued), 0, 0, 0);
        DELETE FROM lockstep.ledger WHERE version = -pg_backend_pid();
        PERFORM set_config('lockstep.queued', '', true);
    END IF;
END $$;

-- A subscriber gets no DDL for a column whose values it does not get: a constraint on that column could reject its rows.
CREATE OR REPLACE PROCEDURE lockstep.queue_for_columns(item jsonb, table_name text, columns jsonb)
LANGUAGE plpgsql SET search_path = pg_catalog, pg_temp AS $$
DECLARE
    withheld jsonb := (
        SELECT jsonb_agg(publication) FROM lockstep.column_lists() JOIN pg_attribute ON attrelid = relation
        WHERE relation = to_regclass(table_name) AND has_ledger AND columns ? attname AND attgenerated = '' AND attname <> ALL (listed));
BEGIN
    CALL lockstep.queue(item || jsonb_build_object('except', withheld));
END $$;

-- Only subscribers that get a helper table's rows get the table. After a switch, a step must not mistake an empty copy for its data.
CREATE OR REPLACE PROCEDURE lockstep.queue_helper_table(item jsonb) LANGUAGE plpgsql SET search_path = pg_catalog, pg_temp AS $$
DECLARE
    of_whole_schema name[] := ARRAY(
        SELECT pubname FROM pg_publication_tables WHERE schemaname = 'lockstep' AND tablename = 'ledger'
        EXCEPT SELECT pubname FROM pg_publication_rel JOIN pg_publication p ON p.oid = prpubid WHERE prrelid = 'lockstep.ledger'::regclass);
BEGIN
    CALL lockstep.queue(item || jsonb_build_object('only', of_whole_schema));
END $$;

-- ADD COLUMN gives existing rows a value that is not replicated, and a subscriber's `now()` is another. So the item gets the value itself.
CREATE OR REPLACE FUNCTION lockstep.with_first_value(item jsonb, table_name text, column_name text, around_default jsonb) RETURNS jsonb
LANGUAGE plpgsql SET search_path = pg_catalog, pg_temp AS $$
DECLARE
    relation regclass := to_regclass(table_name);
    family oid[] := relation::oid || ARRAY(SELECT relid::oid FROM pg_partition_tree(relation));
    first_value text := (
        SELECT array_to_string(attmissingval, '') FROM pg_attribute
        WHERE attrelid = ANY (family) AND attname = column_name AND atthasmissing LIMIT 1);
    has_values boolean;
BEGIN
    IF first_value IS NOT NULL AND around_default <> 'null' THEN
        RETURN item || jsonb_build_object('sql', format('%s %L %s', around_default ->> 0, first_value, around_default ->> 1));
    END IF;
    IF EXISTS (SELECT FROM pg_attribute
            WHERE attrelid = relation AND attname = column_name AND attgenerated = '' AND (atthasdef OR attidentity <> ''))
        AND EXISTS (SELECT FROM lockstep.published_tables() AS one WHERE one.relation = ANY (family))
    THEN
        EXECUTE format('SELECT %I IS NOT NULL FROM %s LIMIT 1', column_name, relation) INTO has_values;
    END IF;
    IF has_values THEN
        RAISE USING MESSAGE = format('subscribers would compute other values for %s.%I', relation, column_name),
            HINT = 'add the column without a default, then set the default and fill the column with UPDATE';
    END IF;
    RETURN item;
END $$;

CREATE OR REPLACE PROCEDURE lockstep.note_writes() LANGUAGE sql SET search_path = pg_catalog, pg_temp AS $$
    SELECT set_config('lockstep.writes', to_jsonb(lockstep.writes())::text, true)
$$;

-- For code that has run since `note_writes`.
CREATE OR REPLACE PROCEDURE lockstep.queue_code(item jsonb) LANGUAGE plpgsql SET search_path = pg_catalog, pg_temp AS $$
DECLARE
    before jsonb := current_setting('lockstep.writes');
    after jsonb := to_jsonb(lockstep.writes());
    changed_schema boolean := after -> 'of_catalog' > before -> 'of_catalog';
    wrote_rows boolean := after -> 'of_tables' > before -> 'of_tables';
BEGIN
    IF changed_schema AND wrote_rows THEN
        RAISE USING MESSAGE = 'one statement changes both the schema and rows, so subscribers would get those rows twice',
            HINT = 'write separate statements for the schema and for the rows';
    ELSIF changed_schema THEN
        CALL lockstep.queue(item);
    END IF;
END $$;

-- `listed` is NULL without a column list. Subscribers keep an undo log of their own.
CREATE OR REPLACE FUNCTION lockstep.published_tables() RETURNS TABLE (publication name, relation oid, listed name[])
LANGUAGE sql SET search_path = pg_catalog, pg_temp AS $$
    SELECT pubname, relid, list.listed FROM pg_publication CROSS JOIN LATERAL pg_get_publication_tables(pubname::text)
    LEFT JOIN lockstep.column_lists() AS list ON list.publication = pubname AND list.relation = relid
    WHERE relid IS DISTINCT FROM to_regclass('lockstep.changed')
$$;

CREATE OR REPLACE PROCEDURE lockstep.note_tables() LANGUAGE sql SET search_path = pg_catalog, pg_temp AS $$
    SELECT set_config('lockstep.tables', coalesce(jsonb_agg(one), '[]')::text, true) FROM lockstep.published_tables() AS one
$$;

-- Announces which publications have a table now. Their subscribers get its published columns and its key, unless they have them.
CREATE OR REPLACE PROCEDURE lockstep.queue_table(changed regclass) LANGUAGE plpgsql SET search_path = pg_catalog, pg_temp AS $$
DECLARE
    one record;
    publications name[] := '{}';
    primary_key text := (SELECT pg_get_constraintdef(oid) FROM pg_constraint WHERE conrelid = changed AND contype = 'p');
BEGIN
    FOR one IN
        SELECT publication, jsonb_agg(jsonb_build_object('name', attname, 'type', format_type(atttypid, atttypmod), 'number', attnum)) AS columns
        FROM lockstep.published_tables() JOIN pg_attribute ON attrelid = relation
        WHERE relation = changed AND attnum > 0 AND NOT attisdropped AND attgenerated = '' AND (listed IS NULL OR attname = ANY (listed))
        GROUP BY publication
    LOOP
        publications := publications || one.publication;
        CALL lockstep.queue(jsonb_build_object('only', ARRAY[one.publication], 'needed_by', 'lockstep.ledger',
            'sql', format('CALL lockstep.require_table(%L, %L, %L)', changed, one.columns, primary_key)));
    END LOOP;
    CALL lockstep.queue(jsonb_build_object('except', publications, 'sql', format('CALL lockstep.note_refresh(%L, ''removes'')', changed)));
END $$;

-- For the tables that have entered or left a publication since `note_tables`.
CREATE OR REPLACE PROCEDURE lockstep.queue_table_changes() LANGUAGE plpgsql SET search_path = pg_catalog, pg_temp AS $$
DECLARE
    changed oid;
BEGIN
    FOR changed IN
        WITH before AS (
            SELECT * FROM jsonb_to_recordset(current_setting('lockstep.tables')::jsonb) AS one (publication name, relation oid, listed name[])
        ), after AS (SELECT * FROM lockstep.published_tables())
        SELECT DISTINCT relation FROM ((TABLE after EXCEPT TABLE before) UNION (TABLE before EXCEPT TABLE after)) AS one
        JOIN pg_class ON oid = relation
    LOOP
        CALL lockstep.queue_table(changed);
    END LOOP;
END $$;

-- A concurrent detach spans transactions, so `note_tables` cannot precede it.
CREATE OR REPLACE PROCEDURE lockstep.queue_detached(table_name text) LANGUAGE plpgsql SET search_path = pg_catalog, pg_temp AS $$
DECLARE
    changed regclass;
BEGIN
    FOR changed IN SELECT oid FROM pg_class WHERE oid = to_regclass(table_name) UNION SELECT relid FROM pg_partition_tree(to_regclass(table_name)) LOOP
        CALL lockstep.queue_table(changed);
    END LOOP;
END $$;
