//! The journal of an INSERT into a table in use: the rows that it has added.

use super::Undo;
use super::delete::stored_columns;
use super::statement::{Because, DataStatement, column_pairs, keys_to};
use super::table::{BATCH, Field, Images, Journal, ROW, STATE, all, locking};
use super::triggers::Triggers;
use crate::catalog::Catalog;
use crate::catalog::trigger::Event;
use crate::name::joined;
use lockstep_core::Engine;
use lockstep_core::step::RowWrite;
use lockstep_sql::kept::LOCKS_ALL_KEYS;
use lockstep_sql::{is_mysql, quote};
use std::collections::BTreeSet;

/// MariaDB and MySQL lock the rows of all tables that the statement names, so these must not have more.
const LOCKED_ROWS_MAX: u64 = 10_000;

/// The state of a key that was there before the statement, and of a row that a rollback is about to delete.
const EARLIER: u8 = 1;
const GOING: u8 = 2;

/// An INSERT and its journal.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(super) struct Insert {
    pub(super) table_sql: String,
    pub(super) journal: Journal,
    /// A condition that finds the statement's rows, if it has their keys as literals.
    by_key: Option<String>,
}

impl Insert {
    /// Also returns its revert.
    pub(super) fn of(
        data: &DataStatement<'_>,
        before: &Catalog,
        origin: &str,
        by_key: Option<String>,
    ) -> Result<(Self, Undo), Because> {
        let (engine, table) = (data.engine, &data.write().ok_or_else(Because::new)?.0);
        if !super::clauses::only_inserts(engine, &data.statement.sql) {
            return Err("it may also change rows that exist".to_owned());
        }
        let large = data.rows.iter().find(|(_, rows)| **rows > LOCKED_ROWS_MAX);
        if let Some((large, _)) = large.filter(|_| is_mysql(engine) && by_key.is_none()) {
            return Err(format!("telling its rows from those of clients would lock all of {large}"));
        }
        let (known, columns) = stored_columns(data, before, table)?;
        let key = data.key(table, known)?;
        let others = columns.iter().filter(|column| key.iter().all(|part| part.column.name != column.name));
        let values = others.map(|column| Field::of(engine, known, column)).collect();
        let journal = Journal::new(engine, &[table, origin, "insert"], key, values, Images::New);
        let insert = Self { table_sql: data.table_sql(table), journal, by_key };
        let undo = insert.undo(data, before, table)?;
        Ok((insert, undo))
    }

    /// The statements that run an INSERT, and note its rows.
    pub(super) fn around(&self, insert: &str) -> Vec<String> {
        let Self { table_sql: table, journal, by_key } = self;
        let rows = format!("{}, 0{}", journal.key_of(table), journal.values_of(table));
        if let Some(by_key) = by_key {
            let query = format!("SELECT {rows} FROM {table} WHERE {by_key}");
            return vec![insert.to_owned(), journal.upsert(&query, &journal.replacing())];
        }
        if journal.engine == Engine::Postgres {
            // The statement may give its table an alias.
            let values = joined(&journal.values, "", |field| format!(", {}", field.stored(&field.sql())));
            let upsert = journal.upsert("SELECT * FROM lockstep_written", &journal.replacing());
            return vec![format!(
                "WITH lockstep_written AS ({insert}\nRETURNING {}, 0{values}) {upsert}",
                journal.key_list()
            )];
        }

        let (key, is_new) = (journal.key_list(), format!("NOT {}", journal.has(table, "1 = 1")));
        let gone = format!("NOT EXISTS (SELECT 1 FROM {table} WHERE {})", journal.is_of(table));
        let earlier = format!(
            "INSERT INTO {} ({key}, {STATE}) SELECT {key}, {EARLIER} FROM {table} WHERE {is_new}",
            journal.sql()
        );
        let lock = is_mysql(journal.engine).then(|| format!("SELECT count(*) FROM {table}{LOCKS_ALL_KEYS}"));
        let statements = [
            format!("DELETE FROM {} WHERE {gone}", journal.sql()),
            earlier,
            insert.to_owned(),
            journal.upsert(&format!("SELECT {rows} FROM {table} WHERE {is_new}"), &[]),
            format!("DELETE FROM {} WHERE {STATE} = {EARLIER}", journal.sql()),
        ];
        lock.into_iter().chain(statements).collect()
    }

    /// Deletes each row that no client has written, and that no other row refers to.
    fn undo(&self, data: &DataStatement<'_>, before: &Catalog, table: &str) -> Result<Undo, Because> {
        let (Self { table_sql, journal, .. }, engine) = (self, data.engine);
        let mut references = BTreeSet::new();
        for (name, child) in data.tables.iter().chain(&before.schema.tables) {
            for (key, outline) in keys_to(engine, child, table).filter(|_| !child.is_partition()) {
                let pairs = column_pairs(key, &outline, &data.tables[table]);
                let refers = joined(&pairs, " AND ", |(own, parent)| {
                    format!("lockstep_child.{} = {ROW}.{}", quote(engine, own), quote(engine, parent))
                });
                let is_itself = joined(&journal.key, " AND ", |field| {
                    format!("{} = {}", field.of_row("lockstep_child"), field.of_row(ROW))
                });
                let others = if name == table { format!(" AND NOT ({is_itself})") } else { String::new() };
                references.insert(format!(
                    "NOT EXISTS (SELECT 1 FROM {} AS lockstep_child WHERE {refers}{others})",
                    data.table_sql(name)
                ));
            }
        }

        // The lock keeps clients from referring to a row after the check.
        let noted = format!("({}) IN (SELECT {0} FROM {} WHERE {BATCH})", journal.key_list(), journal.sql());
        let lock = format!("SELECT 1 FROM {table_sql} WHERE {BATCH} AND {noted}{}", locking(engine, false));
        let may_go = all([journal.is_of(ROW), journal.is_intact(ROW, 0..journal.values.len())]
            .into_iter()
            .chain(references));
        let mark = journal.mark(GOING, &format!("EXISTS (SELECT 1 FROM {table_sql} AS {ROW} WHERE {may_go})"));
        let delete = format!(
            "DELETE FROM {table_sql} WHERE {BATCH} AND {}",
            journal.has(table_sql, &format!("{STATE} = {GOING}"))
        );
        let is_gone = format!("NOT EXISTS (SELECT 1 FROM {table_sql} AS {ROW} WHERE {})", journal.is_of(ROW));
        Ok(Undo {
            described: RowWrite::Delete,
            writes: (engine != Engine::Sqlite).then_some(lock).into_iter().chain([mark, delete]).collect(),
            cleanup: vec![journal.delete(&is_gone)],
            triggers: Triggers::of(data, before, table, (Event::Insert, &[]))?,
        })
    }
}
