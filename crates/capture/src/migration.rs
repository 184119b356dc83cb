//! Sorts the statements of a run into migrations. Each ends with the tool's write to its own table.

use crate::Error;
use crate::effect::{Effect, Verb};
use crate::recording::Statement;
use crate::syntax::Tokens;
use crate::tools::Tools;
use lockstep_core::{Engine, Schema};
use lockstep_planner::bookkeeping::{PERMISSION_TABLES, tables_named};
use lockstep_planner::script::Text;
use lockstep_sql::{Kind, pieces};
use std::collections::BTreeSet;

const DJANGO_SITES: &str = "django_site";

/// One run of the command.
#[derive(Clone, Default)]
pub(crate) struct Run {
    pub(crate) migrations: Vec<Migration>,
    /// Before the first migration or after the last, as hooks do that run with every call of the command.
    pub(crate) tables_written_outside: BTreeSet<String>,
}

/// One migration of the framework.
#[derive(Clone, Default)]
pub(crate) struct Migration {
    /// The tool's name for it.
    pub(crate) id: String,
    pub(crate) statements: Vec<Statement>,
    /// The writes to the tool's table.
    pub(crate) records: Vec<String>,
    /// True when its code can run as a job.
    pub(crate) has_jobs: bool,
}

/// A deletion does not count: Django has looked up the rows that refer to it.
fn writes_permissions(statement: &Statement) -> bool {
    let Effect::Write { table, verb } = &statement.effect else { return false };
    *verb != Verb::Delete && PERMISSION_TABLES.contains(&table.as_str())
}

impl Run {
    /// `base` is the schema before the command.
    pub(crate) fn of(
        engine: Engine,
        tools: &Tools,
        base: &Schema,
        mut statements: Vec<Statement>,
    ) -> Result<Self, Error> {
        tools.skip_repeated_creations(engine, base, &mut statements);
        // A tool reads or creates its table before it runs a migration.
        let first = statements.iter().enumerate().find_map(|(at, one)| Some((at, tools.named_by(engine, one)?)));
        let end_of_hooks = first.filter(|(_, table)| table.has_hooks).map(|(at, _)| at);
        let inside = statements.split_off(end_of_hooks.unwrap_or(0));
        let mut run = Self::default();
        let mut current = Migration { statements: run.definitions_of(tools, statements), ..Migration::default() };
        for mut statement in inside {
            let mut tables = tools.tables().iter();
            if let Some((record, table)) =
                tables.find_map(|one| Some((one.record(engine, &statement.text.sql)?, one)))
            {
                current.records.push(record.sql);
                if let Some(id) = record.migration {
                    run.migrations.push(Migration {
                        id,
                        has_jobs: table.has_jobs,
                        ..std::mem::take(&mut current)
                    });
                }
                continue;
            }
            tools.direct_metadata_write(engine, &mut statement);
            match &mut statement.effect {
                Effect::Read { tables } => tables.retain(|table| !tools.own(table)),
                Effect::Write { table, .. } if tools.lock_with(table) => continue,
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

        let uses_rows = |one: &Statement| matches!(one.effect, Effect::Write { .. } | Effect::Call { .. });
        let rest = match end_of_hooks.is_none() && current.statements.iter().any(uses_rows) {
            true => current.statements,
            false => run.definitions_of(tools, current.statements),
        };
        match run.migrations.last_mut() {
            Some(last) => last.statements.extend(rest),
            None if rest.iter().all(|one| !uses_rows(one) && tools.are_named_by(engine, one)) => {}
            None => {
                let written = rest.into_iter().filter_map(|statement| statement.effect.written_table());
                return Err(Error::UnknownTool(written.chain(run.tables_written_outside).collect()));
            }
        }
        // Django gives this table a row whenever it is empty, which an existing one is only in the copy.
        run.tables_written_outside
            .retain(|table| table != DJANGO_SITES || tables_named(base, table).next().is_none());
        run.migrations.iter_mut().for_each(|migration| migration.sort_indexes(engine));
        Ok(run)
    }

    pub(crate) fn ids(&self) -> impl Iterator<Item = &str> {
        self.migrations.iter().map(|migration| migration.id.as_str())
    }

    pub(crate) fn has_writes(&self) -> bool {
        self.migrations.iter().flat_map(|migration| &migration.statements).any(Statement::is_write)
    }

    /// Takes the definitions of statements that belong to no migration, and notes their writes.
    fn definitions_of(&mut self, tools: &Tools, mut statements: Vec<Statement>) -> Vec<Statement> {
        for statement in &statements {
            if let Effect::Write { table, .. } = &statement.effect
                && !tools.own(table)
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

#[cfg(test)]
mod tests;
