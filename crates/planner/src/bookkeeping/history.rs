//! Reads a migration tool's own table, to learn which files the tool has applied.
//!
//! Deliberately absent: checksums of ordinary migrations. An edited file is still applied, and must not run again.

use super::fields::{Field, drizzle_time, folder_name};
use super::history_table::{BUILT_IN, HistoryTable};
use super::record_in_file;
use crate::draft::add_missing;
use crate::script::ScriptStatement;
use crate::source::layout::{self, Position};
use crate::source::{FolderTool, SourceChange, annotations};
use crate::{name, script};
use lockstep_core::schema::Table;
use lockstep_core::tenant_schema::is_in;
use lockstep_core::{Engine, Schema};
use serde::{Deserialize, Serialize};
use std::collections::{BTreeMap, BTreeSet};

/// What a tool's table records. Migrations are identified as the tool does it: by name, version or time.
#[derive(Clone, Debug, Default, PartialEq, Eq, Deserialize, Serialize)]
pub struct History {
    /// The tool whose columns the table has, e.g. `prisma`.
    pub tool: String,
    /// As the catalog names it.
    pub table: String,
    /// The applied migrations. A repeatable one is followed by a space and its checksum.
    pub applied: BTreeSet<String>,
    /// Every migration up to this version is applied too.
    pub applied_up_to: Option<String>,
    /// Migrations that have failed or are still running, and may be applied in part.
    pub failed: BTreeSet<String>,
}

/// The query that reads one tool's table.
pub struct Query {
    tool: String,
    table: String,
    sql: String,
}

/// How the table of a tool with SQL files is read.
struct Reader {
    tool: &'static str,
    table: &'static str,
    /// The columns that the query needs.
    columns: &'static [&'static str],
    /// An expression that gives the number of a [`State`].
    state: &'static str,
    /// An expression that is NULL unless a migration runs again after each edit.
    checksum: &'static str,
    /// The expressions that identify a migration.
    id: &'static str,
    /// Filters and orders the rows. The last row of a migration counts.
    clauses: &'static str,
    /// Whether a file is applied; `None` for a file that the tool would not run.
    lists: fn(&History, &SourceChange) -> Option<bool>,
}

/// What a row says of its migration.
#[derive(Clone, Copy, PartialEq, Eq)]
enum State {
    /// 0
    Failed,
    /// 1
    Applied,
    /// 2: so are all earlier migrations.
    AppliedUpTo,
    /// 3
    Reverted,
}

/// Each row is an applied migration.
const PLAIN: Reader = Reader {
    tool: "",
    table: "",
    columns: &["version"],
    state: "1",
    checksum: "NULL",
    id: "version",
    clauses: "",
    lists: |_, _| None,
};

/// Of two readers for one table, the first that fits is taken.
static READERS: [Reader; 9] = [
    Reader {
        tool: "prisma",
        table: "_prisma_migrations",
        columns: &["migration_name", "finished_at", "rolled_back_at"],
        state: "CASE WHEN finished_at IS NULL THEN 0 ELSE 1 END",
        id: "migration_name",
        clauses: "WHERE rolled_back_at IS NULL",
        lists: |history, change| Some(history.applied.contains(folder_name(change, FolderTool::Prisma)?)),
        ..PLAIN
    },
    Reader {
        tool: "flyway",
        table: "flyway_schema_history",
        columns: &["installed_rank", "version", "type", "script", "checksum", "success"],
        state: "CASE WHEN NOT success THEN 0 WHEN type LIKE '%BASELINE' THEN 2 \
                WHEN type = 'DELETE' OR type LIKE 'UNDO%' THEN 3 ELSE 1 END",
        checksum: "CASE WHEN version IS NULL THEN checksum END",
        id: "COALESCE(version, script)",
        clauses: "WHERE type <> 'SCHEMA' ORDER BY installed_rank",
        lists: flyway_lists,
    },
    Reader {
        tool: "drizzle-1",
        table: "__drizzle_migrations",
        columns: &["name"],
        id: "name",
        clauses: "WHERE name IS NOT NULL",
        lists: |history, change| Some(history.applied.contains(folder_name(change, FolderTool::Drizzle)?)),
        ..PLAIN
    },
    Reader {
        tool: "drizzle",
        table: "__drizzle_migrations",
        columns: &["created_at"],
        state: "2",
        id: "created_at",
        clauses: "ORDER BY created_at",
        lists: |history, change| Some(history.has_number(drizzle_time(change)?)),
        ..PLAIN
    },
    Reader {
        tool: "goose",
        table: "goose_db_version",
        columns: &["id", "version_id", "is_applied"],
        state: "CASE WHEN is_applied THEN 1 ELSE 3 END",
        id: "version_id",
        // Version 0 only says that the table was created.
        clauses: "WHERE version_id <> 0 ORDER BY id",
        lists: |history, change| {
            history.has_file(change).filter(|_| annotations::has_line(&change.file, "+goose up"))
        },
        ..PLAIN
    },
    Reader {
        tool: "golang-migrate",
        table: "schema_migrations",
        columns: &["version", "dirty"],
        state: "CASE WHEN dirty THEN 0 ELSE 2 END",
        lists: |history, change| history.has_file(change).filter(|_| change.file.path.ends_with(".up.sql")),
        ..PLAIN
    },
    // Rails has the same table.
    Reader {
        tool: "dbmate",
        table: "schema_migrations",
        lists: |history, change| {
            history.has_file(change).filter(|_| annotations::has_line(&change.file, "migrate:up"))
        },
        ..PLAIN
    },
    Reader {
        tool: "sqlx",
        table: "_sqlx_migrations",
        columns: &["version", "success"],
        state: "CASE WHEN success THEN 1 ELSE 0 END",
        lists: |history, change| history.has_file(change).filter(|_| !change.file.path.contains('/')),
        ..PLAIN
    },
    Reader {
        tool: "diesel",
        table: "__diesel_schema_migrations",
        lists: |history, change| {
            let folder = change.file.path.strip_suffix("/up.sql")?;
            Some(history.applied.contains(&layout::diesel_version(folder)))
        },
        ..PLAIN
    },
];

/// A query for each tool's table in the schema, and for each of the `declared` ones.
#[must_use]
pub fn queries(engine: Engine, schema: &Schema, declared: &[HistoryTable]) -> Vec<Query> {
    let of_code = |history: &HistoryTable| {
        let (name, table) = counting(engine, schema, history.tables_in(schema).collect())?;
        let sql = format!("SELECT 1, NULL, {} FROM {name}", history.key_in(engine, table).join(", "));
        Some(Query { tool: history.tool.clone(), table: name.clone(), sql })
    };
    let of_files = |reader: &Reader| {
        let Reader { tool, state, checksum, id, clauses, columns, .. } = reader;
        let namesakes = schema.tables.iter().filter(|(name, _)| name::bare(name) == reader.table);
        let (name, table) = counting(engine, schema, namesakes.collect())?;
        let fits = columns.iter().all(|column| table.columns.iter().any(|own| own.name == *column));
        let sql = format!("SELECT {state}, {checksum}, {id} FROM {name} {clauses}");
        fits.then(|| Query { tool: (*tool).to_owned(), table: name.clone(), sql })
    };

    let (own, built_in) = (declared.iter().filter_map(of_code), BUILT_IN.iter().filter_map(of_code));
    let mut queries: Vec<Query> = Vec::new();
    for query in own.chain(READERS.iter().filter_map(of_files)).chain(built_in) {
        if queries.iter().all(|earlier| earlier.table != query.table) {
            queries.push(query);
        }
    }
    queries
}

/// Of several tables with one name on PostgreSQL, only the one in the template or else in `public` counts.
fn counting<'a>(
    engine: Engine,
    schema: &Schema,
    mut namesakes: Vec<(&'a String, &'a Table)>,
) -> Option<(&'a String, &'a Table)> {
    if engine == Engine::Postgres && namesakes.len() > 1 {
        namesakes.retain(|(name, _)| is_in(name, schema.template().unwrap_or("public")));
    }
    namesakes.pop()
}

/// False when the file has no directive `history`. It does not parse the file.
#[must_use]
pub fn may_declare(file: &SourceChange) -> bool {
    name::has_word(&file.file.text, "history")
}

/// The tables that the directives `history` of these files name.
#[must_use]
pub fn declared_in(engine: Engine, files: &[SourceChange]) -> Vec<HistoryTable> {
    let statements = files.iter().flat_map(|file| statements_of(engine, file));
    let mut tables = Vec::new();
    for table in statements.filter_map(|statement| HistoryTable::declared_by(engine, &statement)) {
        add_missing(&mut tables, [table]);
    }
    tables
}

fn statements_of(engine: Engine, file: &SourceChange) -> Vec<ScriptStatement> {
    script::parse_as_written(engine, &file.file.text).map(|script| script.statements).unwrap_or_default()
}

/// The same, with the queries for both parts where each tenant has a schema.
#[must_use]
pub fn queries_by_part(
    engine: Engine,
    schema: &Schema,
    template: Option<&str>,
    declared: &[HistoryTable],
) -> Vec<Query> {
    let of_part = |is_of_tenants: bool| {
        let mut part = schema.clone();
        part.retain(|name| template.is_some_and(|template| is_in(name, template)) == is_of_tenants);
        queries(engine, &part, declared)
    };
    [false, true].into_iter().flat_map(of_part).collect()
}

/// True for a table whose name is that of a tool's table.
#[must_use]
pub fn is_read(table: &str, declared: &[HistoryTable]) -> bool {
    READERS.iter().any(|reader| reader.table == name::bare(table))
        || BUILT_IN.iter().chain(declared).any(|history| history.is_named(table))
}

impl Query {
    /// As the catalog names it.
    #[must_use]
    pub fn table(&self) -> &str {
        &self.table
    }

    /// Its text. It only reads.
    #[must_use]
    pub fn sql(&self) -> String {
        self.sql.clone()
    }

    /// The meaning of the rows that it has returned, with each value as text.
    #[must_use]
    pub fn history(&self, rows: &[Vec<Option<String>>]) -> History {
        let mut history = History { tool: self.tool.clone(), table: self.table.clone(), ..History::default() };
        let mut newest = BTreeMap::new();
        for row in rows {
            let [state, checksum, id @ ..] = &row[..] else { continue };
            let id = Vec::from_iter(id.iter().flatten().map(String::as_str)).join(".");
            match State::of(state.as_deref()) {
                State::AppliedUpTo => history.applied_up_to = Some(id),
                state => drop(newest.insert(id, (state, checksum))),
            }
        }
        for (id, (state, checksum)) in newest {
            match (state, checksum) {
                (State::Applied, Some(checksum)) => history.applied.extend([format!("{id} {checksum}")]),
                (State::Applied, None) => history.applied.extend([id]),
                (State::Failed, _) => history.failed.extend([id]),
                (State::AppliedUpTo | State::Reverted, _) => {}
            }
        }
        history
    }
}

impl State {
    fn of(number: Option<&str>) -> Self {
        match number {
            Some("1") => Self::Applied,
            Some("2") => Self::AppliedUpTo,
            Some("3") => Self::Reverted,
            _ => Self::Failed,
        }
    }
}

impl History {
    /// Whether the tool has applied a file. `None` for a file that this tool would not run.
    #[must_use]
    pub fn lists(&self, change: &SourceChange) -> Option<bool> {
        (READERS.iter().find(|reader| reader.tool == self.tool)?.lists)(self, change)
    }

    /// The same for each of some consecutive files, which may also be captured.
    #[must_use]
    pub fn lists_each(&self, engine: Engine, files: &[SourceChange]) -> Vec<Option<bool>> {
        let table = name::bare(&self.table);
        // A file that has come in late lies before the newest version, and has not run.
        let mut exact = self.clone();
        exact.applied.extend(exact.applied_up_to.take());
        let mut has_only_heads = false;
        let of_file = |file: &SourceChange| {
            let statements = statements_of(engine, file);
            let writes = statements.iter().rev().filter(|statement| name::has_word(&statement.sql, table));
            let records = writes.filter_map(|statement| record_in_file(engine, statement));
            let mut own = records.filter(|(history, _)| history.is_named(table));
            let migration = own.find_map(|(history, record)| {
                has_only_heads |= history.has_only_heads;
                record.migration
            });
            migration.map(|migration| self.applied.contains(&migration)).or_else(|| exact.lists(file))
        };
        let mut listed = Vec::from_iter(files.iter().map(of_file));
        if has_only_heads || (self.applied.is_empty() && self.applied_up_to.is_some()) {
            let head = listed.iter().rposition(|listed| *listed == Some(true)).unwrap_or_default();
            listed[..head].iter_mut().flatten().for_each(|earlier| *earlier = true);
        }
        listed
    }

    /// By the number that the file's name begins with.
    fn has_file(&self, change: &SourceChange) -> Option<bool> {
        Some(self.has_number(layout::digits(&change.file.path)?.parse().ok()?))
    }

    fn has_number(&self, number: u128) -> bool {
        let parsed = |id: &String| id.parse::<u128>().ok();
        self.applied.iter().any(|id| parsed(id) == Some(number))
            || self.applied_up_to.as_ref().and_then(parsed).is_some_and(|last| number <= last)
    }
}

fn flyway_lists(history: &History, change: &SourceChange) -> Option<bool> {
    let path = &change.file.path;
    let position = layout::flyway_position(layout::file_name(path))?;
    if matches!(position, Position::Repeatable(_)) {
        // A number is spelled alike on all engines.
        let checksum = Field::Crc32.sql(Engine::Postgres, &history.table, change)?;
        return Some(history.applied.contains(&format!("{path} {checksum}")));
    }
    let position_of = |version: &String| layout::flyway_position(&format!("V{version}"));
    Some(
        history.applied.iter().filter_map(position_of).any(|applied| applied == position)
            || history.applied_up_to.as_ref().and_then(position_of).is_some_and(|last| position <= last),
    )
}

#[cfg(test)]
mod tests {
    use super::History;
    use crate::source::{self, File};
    use lockstep_core::Engine;

    #[test]
    fn a_newest_version_lists_earlier_files_only_if_it_is_among_them() {
        let file = |path: &str| File { path: path.into(), shown: path.into(), text: "SELECT 1".into() };
        let files = source::folder("m", ["2_a.up.sql", "4_b.up.sql", "6_c.up.sql"].map(file).into()).unwrap();
        let listed = |version: &str| {
            let history = History {
                tool: "golang-migrate".to_owned(),
                table: "schema_migrations".to_owned(),
                applied_up_to: Some(version.to_owned()),
                ..History::default()
            };
            history.lists_each(Engine::Sqlite, &files)
        };
        assert_eq!(listed("4"), [true, true, false].map(Some));
        assert_eq!(listed("5"), [Some(false); 3]);
    }
}
