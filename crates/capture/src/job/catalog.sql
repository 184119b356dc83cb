-- The statements of both runners, by engine. A semicolon at the end of a line separates two of them.
-- `:table` stands for a table's name, and `:name` for a string with that name.
--
-- objects: the name, kind and body of the application's tables and routines. A hidden body counts as a write.
-- columns: each column's quoted name, an expression for its value as text, and one for a literal if the column is in the primary key.
--     A table has no such key if another connection cannot see all its rows as they were.
-- full_name: the name by which any session finds the table.
-- settings: returns statements that make another session print values as this one does.
-- snapshot: begins a transaction that keeps seeing the present rows.
-- begin: has the job's transaction forget what it has seen. `begin_locked` comes before it if tables are to be locked.
-- lock: keeps out all writes to a table, including inserts.
-- transaction: its result changes once the transaction has ended.

-- name: postgresql objects
SELECT lower(relname), 'table', '' FROM pg_class
WHERE relkind IN ('r', 'p', 'f', 'v') AND relnamespace::regnamespace::text NOT IN ('pg_catalog', 'information_schema')
UNION
SELECT lower(proname), 'routine', CASE provolatile WHEN 'v' THEN coalesce(nullif(prosrc, ''), 'update') ELSE '' END
FROM pg_proc JOIN pg_language ON pg_language.oid = prolang
WHERE lanname NOT IN ('c', 'internal') AND pronamespace::regnamespace::text NOT IN ('pg_catalog', 'information_schema')
AND NOT EXISTS (SELECT 1 FROM pg_depend WHERE classid = 'pg_proc'::regclass AND objid = pg_proc.oid AND deptype = 'e')

-- name: postgresql columns
SELECT quote_ident(attname), quote_ident(attname) || '::text',
    (SELECT 'quote_literal(' || quote_ident(attname) || ')' FROM pg_index
     WHERE indrelid = attrelid AND indisprimary AND attnum = ANY (indkey) AND NOT row_security_active(attrelid))
FROM pg_attribute WHERE attrelid = to_regclass(:name) AND attnum > 0 AND NOT attisdropped

-- name: postgresql full_name
SELECT relnamespace::regnamespace::text || '.' || quote_ident(relname) FROM pg_class WHERE oid = to_regclass(:name)

-- name: postgresql settings
SELECT 'SELECT set_config(' || quote_literal(name) || ', ' || quote_literal(current_setting(name)) || ', true)'
FROM unnest(ARRAY['role', 'TimeZone', 'DateStyle', 'IntervalStyle', 'bytea_output', 'extra_float_digits']) AS name

-- name: postgresql snapshot
ROLLBACK;
BEGIN ISOLATION LEVEL REPEATABLE READ READ ONLY;
SELECT set_config('idle_in_transaction_session_timeout', '0', true)

-- name: postgresql lock
-- This mode admits foreign key checks. Without the row locks, a client's FOR UPDATE would lead to a deadlock.
LOCK TABLE :table IN SHARE ROW EXCLUSIVE MODE;
SELECT count(*) FROM (SELECT 1 FROM :table FOR NO KEY UPDATE) AS locked_rows

-- name: postgresql transaction
SELECT txid_current()

-- name: mysql objects
SELECT lower(table_name), if(table_schema = database() AND engine <> 'InnoDB', 'table without transactions', 'table'), ''
FROM information_schema.tables WHERE table_schema NOT IN ('information_schema', 'mysql', 'performance_schema', 'sys')
UNION ALL
SELECT lower(routine_name), 'routine', coalesce(routine_definition, 'update') FROM information_schema.routines
WHERE routine_schema NOT IN ('mysql', 'sys')

-- name: mysql columns
SELECT concat('`', column_name, '`'), concat('cast(`', column_name, if(data_type = 'float', '` + 0e0', '`'), ' AS binary)'),
    CASE
        WHEN column_key <> 'PRI' OR NOT EXISTS (
            SELECT 1 FROM information_schema.tables WHERE table_schema = database() AND table_name = :name AND engine = 'InnoDB'
        ) THEN NULL
        WHEN character_set_name IS NULL AND character_octet_length IS NOT NULL THEN concat('concat(''0x'', hex(`', column_name, '`))')
        ELSE concat('quote(`', column_name, '`)')
    END
FROM information_schema.columns WHERE table_schema = database() AND table_name = :name

-- name: mysql full_name
SELECT concat('`', database(), '`.`', :name, '`')

-- name: mysql settings
SELECT concat('SET time_zone = ', quote(@@time_zone))

-- name: mysql snapshot
ROLLBACK;
SET SESSION TRANSACTION ISOLATION LEVEL REPEATABLE READ;
START TRANSACTION WITH CONSISTENT SNAPSHOT

-- name: mysql begin_locked
-- Only the gap locks of this level keep inserts out.
SET SESSION TRANSACTION ISOLATION LEVEL REPEATABLE READ

-- name: mysql begin
COMMIT;
BEGIN

-- name: mysql lock
SELECT count(*) FROM (SELECT 1 FROM :table FOR UPDATE) AS locked_rows

-- name: mysql transaction
SELECT @@autocommit;
SHOW SESSION STATUS WHERE variable_name IN ('Com_begin', 'Com_commit', 'Com_lock_tables', 'Com_rollback', 'Com_truncate')

-- name: sqlite objects
SELECT lower(name), CASE WHEN rootpage > 0 THEN 'table' ELSE 'view' END, '' FROM sqlite_master WHERE type IN ('table', 'view')

-- name: sqlite columns
SELECT '"' || name || '"', 'nullif(quote("' || name || '"), ''NULL'')', CASE WHEN pk THEN 'quote("' || name || '")' END
FROM pragma_table_info(:name)

-- name: sqlite lock
DELETE FROM :table WHERE 0

-- name: sqlite transaction
PRAGMA data_version
