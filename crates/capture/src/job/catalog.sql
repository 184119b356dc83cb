-- The catalog queries of both runners. `:table` stands for a string with the table's name.
--
-- objects: the name, kind and body of the application's tables, views and routines. A hidden body counts as a write.
-- columns: each column's quoted name, whether it is in the primary key of a table with row locks, and a test for its default.

-- name: postgresql objects
SELECT lower(relname), CASE relkind WHEN 'v' THEN 'view' WHEN 'm' THEN 'view' ELSE 'table' END, '' FROM pg_class
WHERE relkind IN ('r', 'p', 'f', 'v', 'm') AND relnamespace::regnamespace::text NOT IN ('pg_catalog', 'information_schema')
UNION
SELECT lower(proname), 'routine', CASE provolatile WHEN 'v' THEN coalesce(nullif(prosrc, ''), 'update') ELSE '' END
FROM pg_proc JOIN pg_language ON pg_language.oid = prolang
WHERE lanname NOT IN ('c', 'internal') AND pronamespace::regnamespace::text NOT IN ('pg_catalog', 'information_schema')
AND NOT EXISTS (SELECT 1 FROM pg_depend WHERE classid = 'pg_proc'::regclass AND objid = pg_proc.oid AND deptype = 'e')

-- name: postgresql columns
SELECT quote_ident(attname),
    (SELECT count(*) FROM pg_index WHERE indrelid = attrelid AND indisprimary AND attnum = ANY (indkey)),
    (SELECT quote_ident(attname) || '::text = (' || expression || ')::' || format_type(atttypid, atttypmod) || '::text'
     FROM pg_attrdef, pg_get_expr(adbin, adrelid) AS expression
     WHERE adrelid = attrelid AND adnum = attnum AND expression !~ '\w\(')
FROM pg_attribute WHERE attrelid = to_regclass(:table) AND attnum > 0 AND NOT attisdropped

-- name: postgresql full_name
SELECT relnamespace::regnamespace::text || '.' || quote_ident(relname) FROM pg_class WHERE oid = to_regclass(:table)

-- name: mysql objects
SELECT lower(table_name), if(table_type = 'VIEW', 'view', 'table'), '' FROM information_schema.tables
WHERE table_schema NOT IN ('information_schema', 'mysql', 'performance_schema', 'sys')
UNION ALL
SELECT lower(routine_name), 'routine', coalesce(routine_definition, 'update') FROM information_schema.routines
WHERE routine_schema NOT IN ('mysql', 'sys')

-- name: mysql columns
SELECT concat('`', column_name, '`'),
    column_key = 'PRI' AND EXISTS (
        SELECT 1 FROM information_schema.tables WHERE table_schema = database() AND table_name = :table AND engine = 'InnoDB'),
    if(column_default IS NULL OR instr(extra, 'GENERATED'), NULL, concat('`', column_name, '` = DEFAULT(`', column_name, '`)'))
FROM information_schema.columns WHERE table_schema = database() AND table_name = :table

-- name: sqlite objects
SELECT lower(name), type, '' FROM sqlite_master WHERE type IN ('table', 'view')

-- name: sqlite columns
SELECT '"' || name || '"', pk, '"' || name || '" = (' || dflt_value || ')' FROM pragma_table_info(:table)
