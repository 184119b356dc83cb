//! Tools whose migrations are code. Their writes to their own table stand in the SQL that they print or log.

use super::{Entry, Heads};
use crate::name::{self, joined};
use crate::rules::outline::Outline;
use crate::script::ScriptStatement;
use lockstep_core::Engine;
use lockstep_sql::token::{Reader, tokens};

/// The table of such a tool.
pub(super) struct WrittenTable {
    pub(super) name: &'static str,
    /// The columns that identify a migration.
    pub(super) key: &'static [&'static str],
    /// Columns whose value depends on the database or the time, each with an expression that suits any.
    pub(super) computed: &'static [(&'static str, &'static str)],
    /// True: it has the newest version of each branch, and no history.
    pub(super) has_only_heads: bool,
}

const NOW: &str = "CURRENT_TIMESTAMP";

/// MySQL reads the table of an INSERT only through a derived table.
const NEXT_BATCH: &str =
    "(SELECT batch FROM (SELECT coalesce(max(batch), 0) + 1 AS batch FROM {table}) AS next_batch)";

pub(super) const WRITTEN_TABLES: [WrittenTable; 4] = [
    WrittenTable { name: "alembic_version", key: &["version_num"], computed: &[], has_only_heads: true },
    WrittenTable {
        name: "django_migrations",
        key: &["app", "name"],
        computed: &[("applied", NOW)],
        has_only_heads: false,
    },
    WrittenTable {
        name: "knex_migrations",
        key: &["name"],
        computed: &[("batch", NEXT_BATCH), ("migration_time", NOW)],
        has_only_heads: false,
    },
    WrittenTable { name: "schema_migrations", key: &["version"], computed: &[], has_only_heads: false },
];

impl WrittenTable {
    /// `None` unless the statement writes this table as the tool does.
    pub(super) fn read(&self, engine: Engine, statement: &ScriptStatement) -> Option<Entry> {
        let [write] = &Outline::of(engine, statement).writes[..] else { return None };
        if name::bare(&write.table) != self.name || !statement.directives.is_empty() {
            return None;
        }
        let (tokens, table, key) = (tokens(engine, &statement.sql), &write.table, self.key[0]);
        let mut rest = Reader::new(&tokens).take_until(&["returning"]);
        let forward = rest.text();

        let verb = rest.one_of(&["insert into", "update", "delete from"])?;
        last_name(&mut rest)?;
        let (revert, added, removed) = match verb {
            "insert into" => {
                let rows = self.inserted_rows(&mut rest)?;
                (format!("DELETE FROM {table} WHERE {}", self.condition(&rows)?), rows, Vec::new())
            }
            _ if !self.has_only_heads => return None,
            "update" => {
                let (new, old) = (value_after("set", key, &mut rest)?, value_after("where", key, &mut rest)?);
                (format!("UPDATE {table} SET {key} = {old} WHERE {key} = {new}"), vec![vec![new]], vec![vec![old]])
            }
            _ => {
                let old = value_after("where", key, &mut rest)?;
                (format!("INSERT INTO {table} ({key}) VALUES ({old})"), Vec::new(), vec![vec![old]])
            }
        };
        let heads =
            || Heads { table: table.clone(), column: key, removed: removed.concat(), added: added.concat() };
        rest.is_empty().then(|| Entry {
            table: table.clone(),
            forward,
            revert,
            adds: self.condition(&added),
            removes: self.condition(&removed),
            heads: self.has_only_heads.then(heads),
            line: statement.line.clone(),
            is_written: true,
        })
    }

    /// Takes `(columns) VALUES rows`, and returns the key of each row.
    fn inserted_rows(&self, rest: &mut Reader<'_>) -> Option<Vec<Vec<String>>> {
        let (columns, mut rows) = (rest.group()?.items(), Vec::new());
        while rest.word("values") || rest.symbol(",") {
            let values = rest.group()?.items();
            let literal = |key: &&str| {
                let at = columns.iter().position(|column| matches!(column.rest, [name] if name.names(key)))?;
                let mut value = *values.get(at)?;
                value.literal().filter(|_| value.is_empty())
            };
            rows.push(self.key.iter().map(literal).collect::<Option<Vec<_>>>()?);
        }
        Some(rows)
    }

    /// A condition for the rows with these keys, if there are any.
    fn condition(&self, rows: &[Vec<String>]) -> Option<String> {
        let equals =
            |row| joined(std::iter::zip(self.key, row), " AND ", |(key, value)| format!("{key} = {value}"));
        (!rows.is_empty()).then(|| joined(rows, " OR ", equals))
    }
}

/// Takes a name with its qualifiers.
pub(crate) fn last_name(rest: &mut Reader<'_>) -> Option<String> {
    let mut name = rest.name()?;
    while rest.symbol(".") {
        name = rest.name()?;
    }
    Some(name)
}

/// Takes `KEYWORD column = 'value'`, and returns the value with its quotes.
pub(super) fn value_after(keyword: &str, column: &str, rest: &mut Reader<'_>) -> Option<String> {
    (rest.word(keyword) && last_name(rest)? == column && rest.symbol("=")).then(|| rest.literal())?
}
