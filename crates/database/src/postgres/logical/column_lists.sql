-- Keeps the column lists and row filters of publications right while columns are copied, swapped, hidden and dropped.
-- A publication with the ledger is for nodes, and lists helper columns too. Any other keeps them out.

-- Empty before PostgreSQL 15. `listed` is NULL for a row filter without a column list.
CREATE OR REPLACE FUNCTION lockstep.column_lists()
RETURNS TABLE (publication name, relation oid, listed name[], row_filter text, has_ledger boolean, is_owned boolean)
LANGUAGE plpgsql SET search_path = pg_catalog, pg_temp AS $$
BEGIN
    IF current_setting('server_version_num')::int >= 150000 THEN
        RETURN QUERY SELECT pubname, prrelid,
            (SELECT array_agg(attname ORDER BY attnum) FROM pg_attribute WHERE attrelid = prrelid AND attnum = ANY (prattrs)),
            pg_get_expr(prqual, prrelid),
            EXISTS (SELECT FROM pg_publication_rel other WHERE other.prpubid = p.oid AND other.prrelid = 'lockstep.ledger'::regclass),
            pg_has_role(pubowner, 'USAGE')
        FROM pg_publication_rel JOIN pg_publication p ON p.oid = prpubid WHERE prattrs IS NOT NULL OR prqual IS NOT NULL;
    END IF;
END $$;

-- At the start of a transaction. Each of the `copies` is a table, a column, and the column's new copy.
CREATE OR REPLACE PROCEDURE lockstep.note_column_lists(copies jsonb) LANGUAGE sql SET search_path = pg_catalog, pg_temp AS $$
    SELECT set_config('lockstep.column_lists', coalesce(jsonb_agg(one), '[]')::text, true) FROM (
        SELECT publication, relation, listed AS listed_before, row_filter AS filter_before,
            ARRAY(SELECT attname FROM pg_attribute WHERE attrelid = relation AND attnum > 0 ORDER BY attnum) AS names_before,
            ARRAY(SELECT copy ->> 2 FROM jsonb_array_elements(copies) AS copy WHERE copy ->> 1 = ANY (listed)
                AND to_regclass(copy ->> 0) IN (relation, pg_partition_root(relation))) AS new_copies
        FROM lockstep.column_lists()) AS one
$$;

-- An empty view of this name records that a hidden column was listed, for a rollback. `FOR ALL TABLES` would publish a table of such notes.
CREATE OR REPLACE FUNCTION lockstep.unlisted_mark(publication name, relation regclass, hidden_name name) RETURNS text
LANGUAGE sql SET search_path = pg_catalog, pg_temp AS $$
    SELECT 'lockstep.unlisted_' || left(encode(sha256(textsend(publication || ' ' || relation || ' ' || hidden_name)), 'hex'), 32)
$$;

CREATE OR REPLACE PROCEDURE lockstep.set_column_list(publication name, relation regclass, listed name[], row_filter text)
LANGUAGE plpgsql SET search_path = pg_catalog, pg_temp AS $$
BEGIN
    EXECUTE format('ALTER PUBLICATION %I DROP TABLE ONLY %s', publication, relation);
    EXECUTE format('ALTER PUBLICATION %I ADD TABLE ONLY %s %s %s', publication, relation,
        '(' || array_to_string(CASE WHEN listed IS NOT NULL THEN ARRAY(SELECT quote_ident(unnest(listed))) END, ', ') || ')',
        'WHERE (' || row_filter || ')');
EXCEPTION
    WHEN insufficient_privilege THEN
        RAISE USING ERRCODE = 'LS001', MESSAGE = format('the agent may not change publication %I, which lists columns of %s', publication, relation),
            HINT = format('let an administrator run ALTER PUBLICATION %I OWNER TO %I', publication, current_user);
    WHEN syntax_error_or_access_rule_violation THEN
        RAISE USING ERRCODE = 'LS001', MESSAGE = format('publication %I needs a column of %s that this step replaces or hides', publication, relation),
            HINT = 'change its row filter or column list';
END $$;

-- For the tables that this transaction has altered since `note_column_lists`.
CREATE OR REPLACE PROCEDURE lockstep.update_column_lists() LANGUAGE plpgsql SET search_path = pg_catalog, pg_temp AS $$
DECLARE
    list record;
    one record;
    wanted name[];
    wanted_filter text;
BEGIN
    FOR list IN
        SELECT * FROM lockstep.column_lists() JOIN jsonb_to_recordset(current_setting('lockstep.column_lists')::jsonb) AS noted (
            publication name, relation oid, listed_before name[], filter_before text, names_before name[], new_copies name[]
        ) USING (publication, relation)
        WHERE (is_owned OR has_ledger)
            AND relation IN (SELECT relation FROM pg_locks WHERE pid = pg_backend_pid() AND mode = 'AccessExclusiveLock')
    LOOP
        wanted := CASE WHEN list.listed IS NOT NULL THEN '{}' END;
        FOR one IN
            SELECT attname, mark, EXISTS (SELECT FROM pg_index
                WHERE indrelid = attrelid AND (indisprimary OR indisreplident) AND attnum = ANY (indkey)) AS is_key
            FROM pg_attribute, to_regclass(lockstep.unlisted_mark(list.publication, list.relation, list.names_before[attnum])) AS mark
            WHERE attrelid = list.relation AND attnum > 0 AND NOT attisdropped AND list.listed IS NOT NULL AND (
                attname = ANY (list.listed || list.new_copies) OR mark IS NOT NULL
                OR attname = ANY (list.listed_before) AND list.names_before[attnum] ^@ 'lockstep_')
            ORDER BY attnum
        LOOP
            IF one.mark IS NOT NULL THEN
                EXECUTE format('DROP VIEW %s', one.mark);
            END IF;
            -- UPDATE and DELETE fail unless the list has the replica identity.
            IF list.has_ledger OR one.is_key OR NOT one.attname ^@ 'lockstep_' THEN
                wanted := wanted || one.attname;
            ELSE
                EXECUTE format('CREATE OR REPLACE VIEW %s AS SELECT', lockstep.unlisted_mark(list.publication, list.relation, one.attname));
            END IF;
        END LOOP;

        -- A filter follows a renamed column, but not a hidden one.
        wanted_filter := CASE WHEN list.row_filter ~ '\mlockstep_' THEN list.filter_before ELSE list.row_filter END;
        IF (wanted, wanted_filter) IS DISTINCT FROM (list.listed, list.row_filter) THEN
            CALL lockstep.set_column_list(list.publication, list.relation, wanted, wanted_filter);
        END IF;
    END LOOP;
END $$;

-- Before DROP COLUMN.
CREATE OR REPLACE PROCEDURE lockstep.unlist_column(table_name text, column_name name) LANGUAGE plpgsql SET search_path = pg_catalog, pg_temp AS $$
DECLARE
    list record;
BEGIN
    FOR list IN SELECT * FROM lockstep.column_lists() WHERE to_regclass(table_name) IN (relation, pg_partition_root(relation)) LOOP
        EXECUTE format('DROP VIEW IF EXISTS %s', lockstep.unlisted_mark(list.publication, list.relation, column_name));
        IF column_name = ANY (list.listed) THEN
            CALL lockstep.set_column_list(list.publication, list.relation, array_remove(list.listed, column_name), list.row_filter);
        END IF;
    END LOOP;
END $$;
