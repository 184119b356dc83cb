-- Runs the messages of `publisher.sql` inside the subscription's own transaction, with the rights of the agent's role.

-- Skips a statement about an object that this database lacks, and a constraint that its own rows violate.
CREATE OR REPLACE PROCEDURE lockstep.run_statement(statement text, settings jsonb, is_needed boolean, in_doubt boolean) LANGUAGE plpgsql
SET search_path = pg_catalog, pg_temp SET row_security = off SET standard_conforming_strings = on
SET TimeZone FROM CURRENT SET DateStyle FROM CURRENT SET IntervalStyle FROM CURRENT SET check_function_bodies FROM CURRENT AS $$
BEGIN
    PERFORM set_config(key, value, true) FROM jsonb_each_text(settings);
    EXECUTE statement;
EXCEPTION
    WHEN undefined_column THEN
        NULL;
    WHEN undefined_table OR undefined_object OR undefined_function OR invalid_schema_name OR invalid_foreign_key
        OR integrity_constraint_violation
    THEN
        -- With another code, no surrounding statement is skipped for it.
        IF is_needed AND in_doubt IS NOT TRUE THEN RAISE '%', SQLERRM; END IF;
    WHEN duplicate_table OR duplicate_column OR duplicate_object OR duplicate_schema OR duplicate_function
        OR object_not_in_prerequisite_state OR wrong_object_type OR invalid_table_definition
    THEN
        -- The class of `object_not_in_prerequisite_state` includes lock timeouts.
        IF in_doubt IS NOT TRUE OR SQLSTATE = '55P03' THEN RAISE; END IF;
END $$;

-- Code that wrote no rows on the publisher may still find some here. It is then undone.
CREATE OR REPLACE PROCEDURE lockstep.run_code(statement text, settings jsonb) LANGUAGE plpgsql SET search_path = pg_catalog, pg_temp AS $$
DECLARE
    before numeric := (lockstep.writes()).of_tables;
BEGIN
    CALL lockstep.run_statement(statement, settings, false, false);
    IF (lockstep.writes()).of_tables > before THEN
        RAISE SQLSTATE 'LS002';
    END IF;
EXCEPTION WHEN SQLSTATE 'LS002' THEN
    RAISE WARNING 'lockstep has skipped a statement that would write rows on this subscriber: %', statement;
END $$;

-- It has the search path of its step.
CREATE OR REPLACE PROCEDURE lockstep.assert(assertion text, violations_query text) LANGUAGE plpgsql AS $$
DECLARE
    violation record;
BEGIN
    FOR violation IN EXECUTE violations_query LOOP
        RAISE '`%` does not hold; correct the rows that this query finds: %', assertion, violations_query;
    END LOOP;
END $$;

-- False when a query names something that this database lacks.
CREATE OR REPLACE FUNCTION lockstep.has_objects_of(query text) RETURNS boolean LANGUAGE plpgsql AS $$
BEGIN
    EXECUTE pg_catalog.concat('EXPLAIN ', query);
    RETURN true;
EXCEPTION WHEN undefined_table OR undefined_column OR undefined_object OR undefined_function OR invalid_schema_name THEN
    RETURN false;
END $$;

-- The statements that a generator returns for this database.
CREATE OR REPLACE FUNCTION lockstep.generated(query text) RETURNS SETOF text LANGUAGE plpgsql SET search_path = pg_catalog, pg_temp AS $$
BEGIN
    RETURN QUERY EXECUTE format('SELECT regexp_replace(one, %L, %L) FROM (%s) AS generated (one)',
        '^(CREATE INDEX|CREATE UNIQUE INDEX|DROP INDEX) CONCURRENTLY', '\1', query);
EXCEPTION WHEN undefined_table OR invalid_schema_name THEN
    RETURN;
END $$;

CREATE OR REPLACE PROCEDURE lockstep.run_items(items jsonb, default_settings jsonb) LANGUAGE plpgsql
SET search_path = pg_catalog, pg_temp SET lock_timeout = '100ms' AS $$
DECLARE
    publications text[] := ARRAY(
        SELECT unnest(subpublications) FROM pg_subscription JOIN pg_subscription_rel ON srsubid = oid WHERE srrelid = 'lockstep.ledger'::regclass);
    item jsonb;
    settings jsonb;
    statement text;
BEGIN
    FOR item IN SELECT jsonb_array_elements(items) LOOP
        CONTINUE WHEN item -> 'except' ?| publications OR NOT item -> 'only' ?| publications;
        settings := coalesce(item -> 'settings', default_settings);
        IF item -> 'is_generator' = 'true' THEN
            FOR statement IN SELECT * FROM lockstep.generated(item ->> 'sql') LOOP
                CALL lockstep.run_statement(statement, settings, false, true);
            END LOOP;
        ELSIF item -> 'is_code' = 'true' THEN
            CALL lockstep.run_code(item ->> 'sql', settings);
        ELSE
            CALL lockstep.run_statement(item ->> 'sql', settings, to_regclass(item ->> 'needed_by') IS NOT NULL,
                item -> 'in_doubt' = 'true');
        END IF;
    END LOOP;
    CALL lockstep.adjust_triggers();
    CALL lockstep.protect();
END $$;

-- Autovacuum gives way to whoever has waited for a second. No reader queues behind this lock.
CREATE OR REPLACE PROCEDURE lockstep.displace_autovacuum(tables jsonb) LANGUAGE plpgsql
SET search_path = pg_catalog, pg_temp SET lock_timeout = '2s' AS $$
DECLARE
    relation regclass;
BEGIN
    FOR relation IN SELECT oid FROM jsonb_array_elements_text(tables) AS name JOIN pg_class ON oid = to_regclass(name)
        WHERE relkind IN ('r', 'p') AND pg_has_role(relowner, 'USAGE')
    LOOP
        EXECUTE format('LOCK TABLE %s IN SHARE UPDATE EXCLUSIVE MODE', relation);
    END LOOP;
END $$;

-- Waits for locks briefly and often, so that readers do not queue.
CREATE OR REPLACE FUNCTION lockstep.replay() RETURNS trigger LANGUAGE plpgsql SECURITY DEFINER SET search_path = pg_catalog, pg_temp AS $$
DECLARE
    message jsonb;
    attempts integer := 0;
BEGIN
    -- The right to execute a trigger's function is checked only when the trigger is created.
    IF TG_RELID <> 'lockstep.ledger'::regclass THEN
        RAISE insufficient_privilege USING MESSAGE = 'lockstep.replay() serves only lockstep.ledger';
    END IF;
    message := NEW.cursor;
    LOOP
        BEGIN
            CALL lockstep.displace_autovacuum(message -> 'tables');
            CALL lockstep.run_message(message -> 'items', '{}');
            RETURN NEW;
        EXCEPTION WHEN lock_not_available OR deadlock_detected THEN
            -- Only a restart of the subscription releases the locks of this transaction's earlier messages.
            IF EXISTS (SELECT FROM pg_locks WHERE NOT granted AND mode = 'AccessShareLock' AND pg_backend_pid() = ANY (pg_blocking_pids(pid))) THEN
                attempts := attempts + 1;
                IF attempts > 3 THEN RAISE; END IF;
            END IF;
        END;
        PERFORM pg_sleep(0.2);
    END LOOP;
END $$;

CREATE OR REPLACE FUNCTION lockstep.skip_row() RETURNS trigger LANGUAGE plpgsql AS $$BEGIN RETURN NULL; END$$;

-- Replicated rows already have the values of the publisher's sync triggers. Here those triggers fire only for local writes,
-- which makes them ready for a switch.
CREATE OR REPLACE PROCEDURE lockstep.adjust_triggers() LANGUAGE plpgsql SET search_path = pg_catalog, pg_temp SET lock_timeout = '100ms' AS $$
DECLARE
    one record;
BEGIN
    FOR one IN SELECT tgrelid::regclass, tgname FROM pg_trigger WHERE tgenabled = 'A' AND tgname ~ '^[~!]lockstep_' LOOP
        EXECUTE format('ALTER TABLE ONLY %s ENABLE TRIGGER %I', one.tgrelid, one.tgname);
    END LOOP;
    IF NOT EXISTS (SELECT FROM pg_trigger WHERE tgrelid = 'lockstep.ledger'::regclass AND tgname = 'lockstep_replay') THEN
        CREATE TRIGGER lockstep_replay BEFORE INSERT ON lockstep.ledger FOR EACH ROW WHEN (NEW.version < 0) EXECUTE FUNCTION lockstep.replay();
        ALTER TABLE lockstep.ledger ENABLE REPLICA TRIGGER lockstep_replay;
    END IF;
    -- The undo log holds this database's own rights and comments, even under `FOR ALL TABLES`.
    IF to_regclass('lockstep.changed') IS NOT NULL
        AND NOT EXISTS (SELECT FROM pg_trigger WHERE tgrelid = to_regclass('lockstep.changed') AND tgname = 'lockstep_own_rows')
    THEN
        CREATE TRIGGER lockstep_own_rows BEFORE INSERT OR UPDATE OR DELETE ON lockstep.changed FOR EACH ROW
            WHEN (pg_trigger_depth() = 0) EXECUTE FUNCTION lockstep.skip_row();
        ALTER TABLE lockstep.changed ENABLE REPLICA TRIGGER lockstep_own_rows;
        PERFORM setval(pg_get_serial_sequence('lockstep.changed', 'number'), max(number)) FROM lockstep.changed;
    END IF;
END $$;

-- Reverses `adjust_triggers`, once the database is a primary.
CREATE OR REPLACE PROCEDURE lockstep.take_over() LANGUAGE plpgsql SET search_path = pg_catalog, pg_temp SET lock_timeout = '100ms' AS $$
DECLARE
    one record;
BEGIN
    DROP FUNCTION lockstep.replay, lockstep.skip_row CASCADE;
    FOR one IN SELECT tgrelid::regclass, tgname FROM pg_trigger WHERE tgenabled = 'O' AND tgname ~ '^[~!]lockstep_' LOOP
        EXECUTE format('ALTER TABLE ONLY %s ENABLE ALWAYS TRIGGER %I', one.tgrelid, one.tgname);
    END LOOP;
END $$;

-- Records that the next refresh `adds` or `removes` a table; NULL removes the note. A note is an empty view, because a later
-- `FOR ALL TABLES` would publish a table of notes.
CREATE OR REPLACE PROCEDURE lockstep.note_refresh(relation regclass, effect text) LANGUAGE plpgsql
SET search_path = pg_catalog, pg_temp SET client_min_messages = warning AS $$
BEGIN
    -- No refresh came between the table's leaving and its return, so no refresh will copy the rows of that time.
    IF effect = 'adds' AND EXISTS (SELECT FROM pg_subscription_rel WHERE srrelid = relation)
        AND EXISTS (SELECT FROM pg_class WHERE oid = to_regclass('lockstep.refresh_removes_' || relation::oid) AND age(xmin) > 0)
    THEN
        EXECUTE format('CREATE OR REPLACE VIEW lockstep.missed_rows_%s AS SELECT', relation::oid);
    END IF;
    IF effect = 'removes' AND lockstep.is_partial() AND EXISTS (SELECT FROM pg_subscription_rel WHERE srrelid = relation) THEN
        CALL lockstep.note_formerly_published(coalesce(pg_partition_root(relation), relation));
    END IF;
    EXECUTE format('DROP VIEW IF EXISTS lockstep.refresh_adds_%1$s, lockstep.refresh_removes_%1$s', relation::oid);
    IF effect IS NOT NULL THEN
        EXECUTE format('CREATE VIEW lockstep.refresh_%s_%s AS SELECT', effect, relation::oid);
    END IF;
END $$;

-- For a table that is published from now on. A partial subscriber may lack it, or some of its columns.
CREATE OR REPLACE PROCEDURE lockstep.require_table(table_name text, columns jsonb, primary_key text)
LANGUAGE plpgsql SET search_path = pg_catalog, pg_temp AS $$
DECLARE
    missing text[] := ARRAY(
        SELECT format('%I %s', name, type) FROM jsonb_to_recordset(columns) AS one (name name, type text, number integer)
        WHERE NOT EXISTS (SELECT FROM pg_attribute WHERE attrelid = to_regclass(table_name) AND attname = name) ORDER BY number);
BEGIN
    IF to_regclass(table_name) IS NULL THEN
        EXECUTE format('CREATE TABLE %s (%s)', table_name, array_to_string(missing || primary_key, ', '));
    ELSIF missing <> '{}' THEN
        EXECUTE format('ALTER TABLE %s ADD COLUMN %s', table_name, array_to_string(missing, ', ADD COLUMN '));
    END IF;
    CALL lockstep.note_refresh(table_name::regclass, 'adds');
END $$;

-- The tables that wait for a refresh. `has_rows` is true if the refresh would copy into a table that is not empty.
CREATE OR REPLACE FUNCTION lockstep.awaiting_refresh() RETURNS TABLE (table_name text, has_rows boolean)
LANGUAGE plpgsql SET search_path = pg_catalog, pg_temp AS $$
DECLARE
    note record;
BEGIN
    FOR note IN SELECT split_part(relname, '_', 3)::oid AS relation, relname ^@ 'refresh_adds' AS is_added FROM pg_class
        WHERE relnamespace = 'lockstep'::regnamespace AND relname ~ '^refresh_(adds|removes)_\d+$'
    LOOP
        IF NOT EXISTS (SELECT FROM pg_class WHERE oid = note.relation)
            OR note.is_added = EXISTS (
                SELECT FROM pg_subscription_rel own JOIN pg_subscription_rel ledger USING (srsubid)
                WHERE own.srrelid = note.relation AND ledger.srrelid = 'lockstep.ledger'::regclass)
        THEN
            CALL lockstep.note_refresh(note.relation, NULL);
        ELSE
            table_name := note.relation::regclass;
            EXECUTE format('SELECT $1 AND EXISTS (SELECT FROM %s)', table_name) INTO has_rows USING note.is_added;
            RETURN NEXT;
        END IF;
    END LOOP;
END $$;

CALL lockstep.adjust_triggers();
CALL lockstep.protect();
