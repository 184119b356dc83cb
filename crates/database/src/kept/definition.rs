//! Reads what keeping and restoring must know of a table.

use super::spelling::TARGET;
use super::{Rows, Session};
use crate::Error;
use lockstep_core::Engine;
use lockstep_sql::name::is_same;
use lockstep_sql::sqlite::table::{CreateTable, TableBody};
use lockstep_sql::sqlite::{self, Statement};
use lockstep_sql::token::tokens;
use lockstep_sql::{Kind, literal, quote, unquoted};
use std::collections::BTreeMap;

/// A column that stores values. A generated one is none.
#[derive(Clone, Debug)]
pub(super) struct Column {
    pub(super) name: String,
    /// On SQLite its affinity: `text`, `numeric`, `real`, or empty for none.
    pub(super) data_type: String,
    /// The type of its kept copy: text for a type that the rollback may drop, and none on SQLite.
    pub(super) kept_type: String,
    pub(super) default: Default,
    pub(super) is_key: bool,
    /// True: equal values may print with more or fewer digits. So do MySQL's times.
    pub(super) is_number: bool,
    /// True: an INSERT without it fails.
    pub(super) is_required: bool,
    /// MySQL's `ON UPDATE CURRENT_TIMESTAMP`.
    pub(super) is_touched_by_updates: bool,
    /// PostgreSQL's `GENERATED ALWAYS AS IDENTITY`, which no UPDATE can set.
    pub(super) is_fixed: bool,
    /// PostgreSQL: the ascending sequence that numbers it.
    pub(super) sequence: Option<String>,
}

#[derive(Clone, Debug, PartialEq, Eq)]
pub(super) enum Default {
    /// An expression, in which the table is called [`TARGET`].
    Value(String),
    /// Another value for each row. An identity has no expression.
    Varying(Option<String>),
}

pub(super) struct Definition {
    engine: Engine,
    pub(super) columns: Vec<Column>,
    /// True: once its last rows are deleted, SQLite gives their keys to new ones.
    pub(super) reuses_keys: bool,
}

pub(super) struct ForeignKey {
    /// As SQL.
    pub(super) parent: String,
    pub(super) is_to_own_table: bool,
    /// Each of its columns, and the parent's.
    pub(super) columns: Vec<(String, String)>,
}

#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum Write {
    Insert,
    Update,
    Delete,
}

/// A trigger of the application.
pub(super) struct Trigger {
    pub(super) event: Write,
    /// True when PostgreSQL's `session_replication_role` turns it off.
    pub(super) can_be_silenced: bool,
}

impl Definition {
    /// `None` if there is no such table, or it stores nothing itself.
    pub(super) async fn read(session: &mut impl Session, table: &str) -> Result<Option<Self>, Error> {
        let engine = session.engine();
        let mut rows = session.rows(&columns_query(engine, table)).await?;
        let mut reuses_keys = false;
        if engine == Engine::Sqlite {
            let query =
                format!("SELECT sql FROM sqlite_schema WHERE name = {} COLLATE NOCASE", name_of(engine, table));
            let sql = session.rows(&query).await?.concat().pop().flatten().unwrap_or_default();
            // A primary key without an index is the row's number.
            let name = name_of(engine, table);
            let query = format!(
                "SELECT 1 FROM pragma_table_info({name}) WHERE pk AND NOT EXISTS (SELECT 1 FROM pragma_index_list({name}) WHERE origin = 'pk')"
            );
            reuses_keys = !session.rows(&query).await?.is_empty()
                && !tokens(engine, &sql).iter().any(|token| token.is_word("autoincrement"));
            match sqlite::parse(&sql) {
                Some(Statement::CreateTable(CreateTable { body: TableBody::Virtual(Some(_)), .. })) => {
                    rows.clear()
                }
                Some(Statement::CreateTable(CreateTable { body: TableBody::Virtual(None), .. })) => {
                    rows.extend(
                        session
                            .rows("SELECT 'rowid', '', '', NULL, NULL, 'y', NULL, NULL, NULL, NULL, NULL")
                            .await?,
                    );
                }
                _ => {}
            }
        }
        let columns = Vec::from_iter(rows.into_iter().filter_map(|row| Column::of(engine, row)));
        Ok((!columns.is_empty()).then_some(Self { engine, columns, reuses_keys }))
    }

    pub(super) fn column(&self, name: &str) -> Option<&Column> {
        self.columns.iter().find(|column| is_same(self.engine, &column.name, name))
    }

    pub(super) fn key(&self) -> Vec<&Column> {
        self.columns.iter().filter(|column| column.is_key).collect()
    }
}

impl Column {
    /// From a row of [`columns_query`].
    fn of(engine: Engine, row: Vec<Option<String>>) -> Option<Self> {
        let [
            name,
            data_type,
            kept_type,
            default,
            varies,
            is_key,
            is_number,
            is_required,
            is_touched,
            is_fixed,
            sequence,
        ] = row.try_into().ok()?;
        let name = name?;
        let default = match (default, engine) {
            (default, _) if varies.is_some() => Default::Varying(default),
            (None, _) => Default::Value("NULL".to_owned()),
            (Some(default), Engine::Postgres) => {
                Default::Value(format!("CAST({default} AS {})", data_type.as_ref()?))
            }
            (Some(_), Engine::Mariadb | Engine::Mysql) => {
                Default::Value(format!("DEFAULT({TARGET}.{})", quote(engine, &name)))
            }
            (Some(default), Engine::Sqlite) => Default::Value(sqlite_default(&default)),
        };
        Some(Self {
            name,
            data_type: data_type?,
            kept_type: kept_type?,
            default,
            is_key: is_key.is_some(),
            is_number: is_number.is_some(),
            is_required: is_required.is_some(),
            is_touched_by_updates: is_touched.is_some(),
            is_fixed: is_fixed.is_some(),
            sequence,
        })
    }
}

/// As a default, a name stands for its text.
fn sqlite_default(written: &str) -> String {
    const VALUES: [&str; 6] = ["null", "true", "false", "current_date", "current_time", "current_timestamp"];
    match &tokens(Engine::Sqlite, written)[..] {
        [only]
            if only.kind == Kind::Name
                || only.kind == Kind::Word && !VALUES.iter().any(|word| only.is_word(word)) =>
        {
            literal(Engine::Sqlite, &only.value)
        }
        _ => format!("({written})"),
    }
}

/// The table's name as a literal for the catalog.
fn name_of(engine: Engine, table: &str) -> String {
    match engine {
        Engine::Postgres => format!("to_regclass({})", literal(engine, table)),
        _ => literal(engine, &unquoted(table)),
    }
}

/// A flag is NULL for false.
fn columns_query(engine: Engine, table: &str) -> String {
    let table = name_of(engine, table);
    match engine {
        Engine::Postgres => format!(
            r"SELECT attname, format_type(atttypid, atttypmod),
                CASE WHEN typnamespace = 'pg_catalog'::regnamespace AND typname !~ '^_?reg' THEN format_type(atttypid, atttypmod) ELSE 'text' END,
                coalesce(pg_get_expr(adbin, adrelid), pg_get_expr(typdefaultbin, 0)),
                nullif(attidentity <> '' OR EXISTS (
                    SELECT FROM regexp_matches(coalesce(adbin, typdefaultbin)::text, 'funcid (\d+)', 'g') AS called (ids)
                    JOIN pg_proc ON pg_proc.oid = ids[1]::oid WHERE provolatile = 'v'), false),
                (SELECT true FROM pg_index WHERE indrelid = attrelid AND indisprimary AND attnum = ANY (indkey[0:indnkeyatts - 1])),
                nullif(typcategory = 'N' AND typname <> 'money' AND typname !~ '^reg' AND typnamespace = 'pg_catalog'::regnamespace, false),
                nullif(attnotnull AND NOT atthasdef AND typdefaultbin IS NULL AND attidentity = '', false), NULL, nullif(attidentity = 'a', false),
                (SELECT seqrelid::regclass FROM pg_sequence WHERE seqincrement > 0 AND typcategory = 'N' AND seqrelid IN (
                    SELECT refobjid FROM pg_depend WHERE classid = 'pg_attrdef'::regclass AND objid = d.oid
                    UNION SELECT objid FROM pg_depend WHERE refobjid = attrelid AND refobjsubid = attnum AND deptype = 'i') LIMIT 1)
            FROM pg_attribute JOIN pg_type ON pg_type.oid = atttypid LEFT JOIN pg_attrdef d ON adrelid = attrelid AND adnum = attnum
            WHERE attrelid = {table} AND attnum > 0 AND NOT attisdropped AND attgenerated = '' ORDER BY attnum"
        ),
        Engine::Mariadb | Engine::Mysql => format!(
            "SELECT COLUMN_NAME, COLUMN_TYPE, CONCAT(COLUMN_TYPE, COALESCE(CONCAT(' COLLATE ', COLLATION_NAME), ''), ' NULL'), COLUMN_DEFAULT,
                NULLIF(EXTRA LIKE '%auto_increment%' OR EXTRA LIKE '%DEFAULT_GENERATED%', 0), NULLIF(COLUMN_KEY = 'PRI', 0),
                COALESCE(NUMERIC_PRECISION, DATETIME_PRECISION),
                NULLIF(IS_NULLABLE = 'NO' AND COLUMN_DEFAULT IS NULL AND EXTRA = '' AND DATA_TYPE <> 'enum', 0), NULLIF(EXTRA LIKE '%on update%', 0), NULL, NULL
            FROM information_schema.COLUMNS
            WHERE TABLE_SCHEMA = DATABASE() AND TABLE_NAME = {table} AND COALESCE(GENERATION_EXPRESSION, '') = '' ORDER BY ORDINAL_POSITION"
        ),
        Engine::Sqlite => format!(
            "SELECT name, CASE WHEN type LIKE '%int%' THEN 'numeric' WHEN type LIKE '%char%' OR type LIKE '%clob%' OR type LIKE '%text%' THEN 'text'
                    WHEN type LIKE '%blob%' OR upper(type) IN ('', 'ANY') THEN ''
                    WHEN type LIKE '%real%' OR type LIKE '%floa%' OR type LIKE '%doub%' THEN 'real' ELSE 'numeric' END,
                '', dflt_value, NULL, nullif(pk, 0), NULL, nullif(\"notnull\" AND dflt_value IS NULL AND NOT pk, 0), NULL, NULL, NULL
            FROM pragma_table_xinfo({table}) WHERE NOT hidden ORDER BY cid"
        ),
    }
}

pub(super) async fn foreign_keys(session: &mut impl Session, table: &str) -> Result<Vec<ForeignKey>, Error> {
    let engine = session.engine();
    let table = name_of(engine, table);
    let query = match engine {
        Engine::Postgres => format!(
            "SELECT pg_constraint.oid, confrelid::regclass, nullif(confrelid = conrelid, false), own.attname, theirs.attname
            FROM pg_constraint, unnest(conkey, confkey) AS pair (own_number, their_number), pg_attribute own, pg_attribute theirs
            WHERE conrelid = {table} AND contype = 'f' AND (own.attrelid, own.attnum) = (conrelid, own_number)
                AND (theirs.attrelid, theirs.attnum) = (confrelid, their_number)
                AND NOT EXISTS (SELECT FROM pg_constraint whole WHERE whole.oid = pg_constraint.conparentid AND whole.conrelid = {table})"
        ),
        Engine::Mariadb | Engine::Mysql => format!(
            "SELECT CONSTRAINT_NAME, CONCAT('`', REPLACE(REFERENCED_TABLE_SCHEMA, '`', '``'), '`.`', REPLACE(REFERENCED_TABLE_NAME, '`', '``'), '`'),
                NULLIF(REFERENCED_TABLE_NAME = TABLE_NAME, 0), COLUMN_NAME, REFERENCED_COLUMN_NAME
            FROM information_schema.KEY_COLUMN_USAGE WHERE TABLE_SCHEMA = DATABASE() AND TABLE_NAME = {table} AND REFERENCED_TABLE_NAME IS NOT NULL"
        ),
        Engine::Sqlite => format!(
            "SELECT id, printf('\"%w\"', \"table\"), nullif(\"table\" = {table} COLLATE NOCASE, 0), \"from\",
                coalesce(\"to\", (SELECT name FROM pragma_table_info(one.\"table\") WHERE pk = one.seq + 1))
            FROM pragma_foreign_key_list({table}) AS one"
        ),
    };
    let mut keys = BTreeMap::new();
    for row in session.rows(&query).await? {
        let Ok([id, Some(parent), is_own, Some(own), Some(theirs)]) = <[_; 5]>::try_from(row) else { continue };
        let key = ForeignKey { parent, is_to_own_table: is_own.is_some(), columns: Vec::new() };
        keys.entry(id).or_insert(key).columns.push((own, theirs));
    }
    Ok(keys.into_values().collect())
}

/// On PostgreSQL, only those for inserts and updates.
pub(super) async fn triggers(session: &mut impl Session, table: &str) -> Result<Vec<Trigger>, Error> {
    let engine = session.engine();
    let table = name_of(engine, table);
    let query = match engine {
        Engine::Postgres => format!(
            "SELECT event, nullif(tgenabled = 'O', false) FROM pg_trigger JOIN (VALUES ('INSERT', 4), ('UPDATE', 16)) AS events (event, bit) ON tgtype & bit > 0
            WHERE (tgrelid = {table} OR tgrelid IN (SELECT relid FROM pg_partition_tree({table})))
                AND NOT tgisinternal AND tgenabled <> 'D' AND tgname !~ '^[~!]?lockstep_'"
        ),
        Engine::Mariadb | Engine::Mysql => format!(
            "SELECT EVENT_MANIPULATION, NULL FROM information_schema.TRIGGERS
            WHERE EVENT_OBJECT_SCHEMA = DATABASE() AND EVENT_OBJECT_TABLE = {table} AND TRIGGER_NAME NOT LIKE 'lockstep\\_%'"
        ),
        Engine::Sqlite => format!(
            "SELECT sql, NULL FROM sqlite_schema WHERE type = 'trigger' AND tbl_name = {table} COLLATE NOCASE AND name NOT GLOB 'lockstep_*'"
        ),
    };
    let rows: Rows = session.rows(&query).await?;
    // In SQLite's `CREATE TRIGGER`, the first of these words is the event.
    let event = |text: &str| {
        let events = [("insert", Write::Insert), ("update", Write::Update), ("delete", Write::Delete)];
        tokens(engine, text)
            .iter()
            .find_map(|token| events.iter().find(|(word, _)| token.is_word(word)).map(|one| one.1))
    };
    let trigger = |row: &Vec<Option<String>>| {
        Some(Trigger { event: event(row[0].as_ref()?)?, can_be_silenced: row[1].is_some() })
    };
    Ok(rows.iter().filter_map(trigger).collect())
}
