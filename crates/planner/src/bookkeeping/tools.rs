//! Tools whose migrations are SQL files, and the row that each writes for a file.

use super::Entry;
use super::fields::Field::{
    self, Crc32, Description, DieselVersion, Digits, DrizzleTime, DrizzleTimeIfAny, Folder, NextRank, Null,
    Number, Path, Sha256, Sha384, Sql, Uuid, Version,
};
use super::fields::folder_name;
use crate::name::{self, joined};
use crate::script::Line;
use crate::source::{FolderTool, SourceChange, annotations, layout};
use lockstep_core::tenant_schema::is_in;
use lockstep_core::{Engine, Schema};

/// Columns and their values.
type Row = &'static [(&'static str, Field)];

/// A tool, and its table under the default name.
pub(super) struct Tool {
    pub(super) table: &'static str,
    /// True for a file that the tool would run.
    runs: fn(&SourceChange) -> bool,
    /// A row with these values says that the file is applied.
    key: Row,
    rest: Row,
    /// True: the table has one row, with the newest version.
    has_one_row: bool,
}

const PLAIN: Tool = Tool { table: "", runs: |_| true, key: &[], rest: &[], has_one_row: false };
const TRUE: Field = Sql("TRUE");

/// Of several tools with one table, the first that would run a file records it.
pub(super) const TOOLS: [Tool; 10] = [
    Tool {
        table: "_prisma_migrations",
        runs: |change| folder_name(change, FolderTool::Prisma).is_some(),
        // `migrate resolve --applied` and a failed migration both leave `applied_steps_count` at 0.
        key: &[("migration_name", Folder), ("rolled_back_at", Null)],
        rest: &[
            ("id", Uuid),
            ("checksum", Sha256),
            ("finished_at", Sql("CURRENT_TIMESTAMP")),
            ("applied_steps_count", Sql("1")),
        ],
        ..PLAIN
    },
    // Flyway knows a versioned migration by its version alone, wherever its file was.
    Tool {
        table: "flyway_schema_history",
        runs: |change| is_of_flyway(change, 'V'),
        key: &[("version", Version)],
        rest: &[
            ("script", Path),
            ("checksum", Crc32),
            ("success", TRUE),
            ("installed_by", Sql("'lockstep'")),
            ("installed_rank", NextRank),
            ("description", Description),
            ("type", Sql("'SQL'")),
            ("execution_time", Sql("0")),
        ],
        ..PLAIN
    },
    // Each text of a repeatable migration has a row, without a version.
    Tool {
        table: "flyway_schema_history",
        runs: |change| is_of_flyway(change, 'R'),
        key: &[("script", Path), ("checksum", Crc32), ("success", TRUE)],
        rest: &[
            ("installed_by", Sql("'lockstep'")),
            ("installed_rank", NextRank),
            ("description", Description),
            ("type", Sql("'SQL'")),
            ("execution_time", Sql("0")),
        ],
        ..PLAIN
    },
    // Drizzle 1.0
    Tool {
        table: "__drizzle_migrations",
        runs: |change| folder_name(change, FolderTool::Drizzle).is_some(),
        key: &[("name", Folder)],
        rest: &[("hash", Sha256), ("created_at", DrizzleTimeIfAny)],
        ..PLAIN
    },
    Tool {
        table: "__drizzle_migrations",
        key: &[("created_at", DrizzleTime)],
        rest: &[("hash", Sha256)],
        ..PLAIN
    },
    Tool {
        table: "goose_db_version",
        runs: |change| annotations::has_line(&change.file, "+goose up"),
        key: &[("version_id", Number), ("is_applied", TRUE)],
        ..PLAIN
    },
    // golang-migrate
    Tool {
        table: "schema_migrations",
        runs: |change| change.file.path.ends_with(".up.sql"),
        key: &[("version", Number)],
        rest: &[("dirty", Sql("FALSE"))],
        has_one_row: true,
    },
    // dbmate
    Tool {
        table: "schema_migrations",
        runs: |change| annotations::has_line(&change.file, "migrate:up"),
        key: &[("version", Digits)],
        ..PLAIN
    },
    Tool {
        table: "_sqlx_migrations",
        runs: |change| !change.file.path.contains('/'),
        key: &[("version", Number)],
        rest: &[
            ("checksum", Sha384),
            ("description", Description),
            ("success", TRUE),
            ("execution_time", Sql("0")),
        ],
        ..PLAIN
    },
    Tool {
        table: "__diesel_schema_migrations",
        runs: |change| change.file.path.ends_with("/up.sql"),
        key: &[("version", DieselVersion)],
        ..PLAIN
    },
];

fn is_of_flyway(change: &SourceChange, prefix: char) -> bool {
    layout::is_of_flyway(&change.file.path) && layout::file_name(&change.file.path).starts_with(prefix)
}

impl Tool {
    /// Its table, if that has the tool's columns. Of several on PostgreSQL, only the one in the template or else in `public` counts.
    pub(super) fn table_in<'a>(&self, engine: Engine, schema: &'a Schema) -> Option<&'a String> {
        let mut tables = Vec::from_iter(schema.tables.iter().filter(|(name, _)| name::bare(name) == self.table));
        if engine == Engine::Postgres && tables.len() > 1 {
            tables.retain(|(name, _)| is_in(name, schema.template().unwrap_or("public")));
        }
        let (name, table) = tables.pop()?;
        self.row().iter().all(|(column, _)| table.columns.iter().any(|own| own.name == *column)).then_some(name)
    }

    /// The write that records a file. `None` for a file of another tool.
    pub(super) fn entry(&self, engine: Engine, table: &str, change: &SourceChange, line: &Line) -> Option<Entry> {
        if !(self.runs)(change) {
            return None;
        }
        let value = |(column, field): (&'static str, Field)| Some((column, field.sql(engine, table, change)?));
        let row: Vec<(&str, String)> = self.row().into_iter().map(value).collect::<Option<_>>()?;
        let key = joined(self.key.iter().zip(&row), " AND ", |((_, field), (column, value))| match field {
            Null => format!("{column} IS NULL"),
            _ => format!("{column} = {value}"),
        });

        let previous = change.in_folder.previous.as_deref().and_then(layout::digits).filter(|_| self.has_one_row);
        let (forward, revert) = if let Some(previous) = previous {
            let (column, version) = &row[0];
            (
                format!("UPDATE {table} SET {key} WHERE {column} < {version}"),
                format!("UPDATE {table} SET {column} = {previous} WHERE {key}"),
            )
        } else {
            let (columns, values): (Vec<_>, Vec<_>) = row.into_iter().unzip();
            let (columns, values, taken) =
                (columns.join(", "), values.join(", "), if self.has_one_row { "TRUE" } else { &key });
            let source =
                format!("(SELECT 1) AS lockstep_row WHERE NOT EXISTS (SELECT 1 FROM {table} WHERE {taken})");
            (
                format!("INSERT INTO {table} ({columns}) SELECT {values} FROM {source}"),
                format!("DELETE FROM {table} WHERE {key}"),
            )
        };
        Some(Entry {
            table: table.to_owned(),
            forward,
            revert,
            adds: Some(key),
            removes: None,
            leaves: None,
            heads: None,
            line: line.clone(),
            is_written: false,
            declared: None,
        })
    }

    fn row(&self) -> Vec<(&'static str, Field)> {
        [self.key, self.rest].concat()
    }
}
