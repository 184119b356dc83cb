//! Sorts the statements of a run into migrations. Each ends with the tool's write to its own table.

use crate::Error;
use crate::effect::{Effect, Verb};
use crate::recording::Statement;
use crate::syntax::Tokens;
use lockstep_core::Engine;
use lockstep_planner::bookkeeping::{self, PERMISSION_TABLES, TOOL_SETTINGS_TABLES, recording_tables};
use lockstep_planner::script::Text;
use lockstep_sql::{Kind, pieces};
use std::collections::BTreeSet;

/// One run of the command.
#[derive(Default)]
pub(crate) struct Run {
    pub(crate) migrations: Vec<Migration>,
    /// Before the first migration or after the last, as hooks do that run with every call of the command.
    pub(crate) tables_written_outside: BTreeSet<String>,
}

/// One migration of the framework.
#[derive(Default)]
pub(crate) struct Migration {
    /// The tool's name for it.
    pub(crate) id: String,
    pub(crate) statements: Vec<Statement>,
    /// The writes to the tool's table.
    pub(crate) records: Vec<String>,
}

fn is_recording_table(table: &str) -> bool {
    recording_tables().any(|(name, _)| name == table)
}

pub(crate) fn is_of_tool(table: &str) -> bool {
    is_recording_table(table) || TOOL_SETTINGS_TABLES.contains(&table)
}

/// A deletion does not count: Django has looked up the rows that refer to it.
fn writes_permissions(statement: &Statement) -> bool {
    let Effect::Write { table, verb } = &statement.effect else { return false };
    *verb != Verb::Delete && PERMISSION_TABLES.contains(&table.as_str())
}

impl Run {
    pub(crate) fn of(engine: Engine, mut statements: Vec<Statement>) -> Result<Self, Error> {
        // A tool reads or creates its table before it runs a migration.
        let first = statements.iter().position(|statement| names_recording_table(engine, statement));
        let inside = statements.split_off(first.unwrap_or(statements.len()));
        let mut run = Self::default();
        let mut current = Migration { statements: run.definitions_of(statements), ..Migration::default() };
        for mut statement in inside {
            if let Some(record) = bookkeeping::record(engine, &statement.text.sql) {
                current.records.push(record.sql);
                if let Some(id) = record.migration {
                    run.migrations.push(Migration { id, ..std::mem::take(&mut current) });
                }
                continue;
            }
            match &mut statement.effect {
                Effect::Read { tables } => tables.retain(|table| !is_of_tool(table)),
                Effect::Write { table, .. } if TOOL_SETTINGS_TABLES.contains(&table.as_str()) => continue,
                Effect::Write { table, verb: Verb::InsertSelect } if current.has_just_created(engine, table) => {
                    statement.effect = Effect::Definition;
                }
                Effect::Write { .. } => statement.text.sql = without_returning(engine, &statement.text.sql),
                _ => {}
            }
            if statement.effect != (Effect::Read { tables: Vec::new() }) {
                current.statements.push(statement);
            }
        }

        let definitions = run.definitions_of(current.statements);
        match run.migrations.last_mut() {
            Some(last) => last.statements.extend(definitions),
            None if definitions.iter().all(|statement| names_tool_table(engine, statement)) => {}
            None => {
                return Err(Error::UnknownTool(
                    Vec::from_iter(recording_tables().map(|(name, _)| name)).join(", "),
                ));
            }
        }
        run.migrations.iter_mut().for_each(|migration| migration.sort_indexes(engine));
        Ok(run)
    }

    pub(crate) fn ids(&self) -> impl Iterator<Item = &str> {
        self.migrations.iter().map(|migration| migration.id.as_str())
    }

    /// Takes the definitions of statements that belong to no migration, and notes their writes.
    fn definitions_of(&mut self, mut statements: Vec<Statement>) -> Vec<Statement> {
        for statement in &statements {
            if let Effect::Write { table, .. } = &statement.effect
                && !is_of_tool(table)
                && !PERMISSION_TABLES.contains(&table.as_str())
            {
                self.tables_written_outside.insert(table.clone());
            }
        }
        statements.retain(|statement| statement.effect == Effect::Definition);
        statements
    }
}

impl Migration {
    /// Rows that fill such a table belong to its definition: that is how frameworks rebuild a table on SQLite.
    fn has_just_created(&self, engine: Engine, table: &str) -> bool {
        let mut definitions =
            self.statements.iter().rev().take_while(|statement| statement.effect == Effect::Definition);
        definitions.any(|statement| {
            let tokens = Tokens::of(engine, &statement.text.sql);
            tokens.is(0, &["create"])
                && tokens.is(1, &["table"])
                && tokens.name(2).is_some_and(|(name, _)| name.bare == table)
        })
    }

    /// The words in the literals of its writes to Django's permissions, which name the rows that it has written.
    pub(crate) fn permission_words(&self, engine: Engine) -> BTreeSet<String> {
        let writes = self.statements.iter().filter(|statement| writes_permissions(statement));
        let literals =
            writes.flat_map(|write| pieces(engine, &write.text.sql)).filter(|piece| piece.kind == Kind::Text);
        // Django may send the values of several rows as one array.
        let words = literals.flat_map(|piece| piece.text.split(['\'', '"', '{', '}', ',']));
        words.map(str::to_owned).collect()
    }

    /// Replaces those writes, whose ids hold only for the copy. A later migration may need their rows.
    pub(crate) fn replace_permission_writes(&mut self, writes: &[Text]) {
        let Some(first) = self.statements.iter().position(writes_permissions) else { return };
        self.statements.retain(|statement| !writes_permissions(statement));
        let certain = writes.iter().map(|text| Statement { text: text.clone(), effect: Effect::Definition });
        self.statements.splice(first..first, certain);
    }

    /// Has its data statements and its plain indexes run behind the release. A DELETE does so anyway.
    pub(crate) fn postpone(&mut self, engine: Engine) {
        for Statement { text, effect } in &mut self.statements {
            let tokens = Tokens::of(engine, &text.sql);
            let is_long_work = match effect {
                Effect::Write { verb, .. } => *verb != Verb::Delete,
                _ => tokens.is(0, &["create"]) && tokens.is(1, &["index"]),
            };
            if is_long_work && text.directives.is_empty() {
                text.directives.push("lockstep: run after".to_owned());
            }
        }
    }

    /// SQLAlchemy creates the indexes of a table in an order that differs from run to run.
    fn sort_indexes(&mut self, engine: Engine) {
        let creates_index = |statement: &Statement| {
            let tokens = Tokens::of(engine, &statement.text.sql);
            tokens.is(0, &["create"]) && tokens.is(1 + usize::from(tokens.is(1, &["unique"])), &["index"])
        };
        for indexes in self.statements.chunk_by_mut(|one, next| creates_index(one) && creates_index(next)) {
            indexes.sort_by(|one, other| one.text.sql.cmp(&other.text.sql));
        }
    }
}

fn without_returning(engine: Engine, sql: &str) -> String {
    let tokens = Tokens::of(engine, sql);
    let Some(keyword) = tokens.find(&["returning"]) else { return sql.to_owned() };
    let mut tokens_taken = 0;
    let before = pieces(engine, sql).take_while(|piece| {
        tokens_taken += usize::from(!matches!(piece.kind, Kind::Blank | Kind::Comment));
        tokens_taken <= keyword
    });
    before.map(|piece| piece.text).collect::<String>().trim_end().to_owned()
}

pub(crate) fn names_recording_table(engine: Engine, statement: &Statement) -> bool {
    names(engine, statement, is_recording_table)
}

fn names_tool_table(engine: Engine, statement: &Statement) -> bool {
    names(engine, statement, is_of_tool)
}

fn names(engine: Engine, statement: &Statement, is_wanted: fn(&str) -> bool) -> bool {
    let tokens = Tokens::of(engine, &statement.text.sql);
    tokens.positions().filter_map(|at| tokens.name(at)).any(|(name, _)| is_wanted(&name.bare))
}

#[cfg(test)]
mod tests;
