//! The tables that a database's migration tools keep for themselves.

use crate::effect::{Effect, Verb};
use crate::recording::Statement;
use crate::syntax::Tokens;
use lockstep_core::{Engine, Schema};
use lockstep_planner::bookkeeping::{BUILT_IN, HistoryTable, tables_named};
use lockstep_sql::Kind;
use lockstep_sql::token::{Reader, tokens};

/// The history tables that a command may use.
pub(crate) struct Tools(Vec<HistoryTable>);

impl Tools {
    /// The `described` one, and the built-in ones that `schema` may have.
    pub(crate) fn of(described: Option<&HistoryTable>, schema: &Schema) -> Self {
        let built_in =
            BUILT_IN.iter().filter(|one| one.is_known_by_name || one.tables_in(schema).next().is_some());
        Self(described.into_iter().chain(built_in).cloned().collect())
    }

    pub(crate) fn tables(&self) -> &[HistoryTable] {
        &self.0
    }

    /// True for a history table, and for the tables beside it.
    pub(crate) fn own(&self, table: &str) -> bool {
        self.0.iter().any(|one| one.is_named(table)) || self.lock_with(table) || self.keep_metadata_in(table)
    }

    pub(crate) fn lock_with(&self, table: &str) -> bool {
        self.0.iter().filter_map(|one| one.lock_table.as_ref()).any(|name| name.eq_ignore_ascii_case(table))
    }

    fn keep_metadata_in(&self, table: &str) -> bool {
        self.0.iter().filter_map(|one| one.metadata_table.as_ref()).any(|name| name.eq_ignore_ascii_case(table))
    }

    /// The first history table that the statement names.
    pub(crate) fn named_by(&self, engine: Engine, statement: &Statement) -> Option<&HistoryTable> {
        names(engine, statement).iter().find_map(|name| self.0.iter().find(|one| one.is_named(name)))
    }

    /// True when the statement names any of their tables.
    pub(crate) fn are_named_by(&self, engine: Engine, statement: &Statement) -> bool {
        names(engine, statement).iter().any(|name| self.own(name))
    }

    /// Leaves out what a tool creates on each run, or before each migration, and `base` has already: its own tables, and the extensions
    /// that it asks for before it reads its history. Otherwise a file would depend on which migrations are pending with it.
    pub(crate) fn skip_repeated_creations(&self, engine: Engine, base: &Schema, statements: &mut Vec<Statement>) {
        let (mut created, mut has_read_history) = (Vec::new(), false);
        let has_extension = |name: &str| {
            base.objects.get("extension").is_some_and(|all| all.keys().any(|own| own.trim_matches('"') == name))
        };
        statements.retain(|statement| {
            has_read_history |= self.named_by(engine, statement).is_some();
            let tokens = Tokens::of(engine, &statement.text.sql);
            let is_conditional = tokens.is(0, &["create"]) && tokens.is(2, &["if"]) && tokens.is(3, &["not"]);
            let Some((name, _)) = tokens.name(5).filter(|_| is_conditional) else { return true };
            if tokens.is(1, &["table"]) && self.own(&name.bare) {
                let exists = tables_named(base, &name.bare).next().is_some() || created.contains(&name.bare);
                created.push(name.bare);
                return !exists;
            }
            has_read_history || !(tokens.is(1, &["extension"]) && has_extension(&name.bare))
        });
    }

    /// No release uses the rows of a metadata table, so a DELETE need not wait for one. The table has no key for a journal.
    pub(crate) fn direct_metadata_write(&self, engine: Engine, statement: &mut Statement) {
        let directive = match &statement.effect {
            Effect::Write { table, .. } if !self.keep_metadata_in(table) => None,
            Effect::Write { verb: Verb::Delete, .. } => Some("compatible".to_owned()),
            Effect::Write { verb: Verb::InsertValues, .. } => {
                deletion_of(engine, &statement.text.sql).map(|sql| format!("revert {sql}"))
            }
            _ => None,
        };
        statement.text.directives.extend(directive.map(|text| format!("lockstep: {text}")));
    }
}

fn names(engine: Engine, statement: &Statement) -> Vec<String> {
    let tokens = Tokens::of(engine, &statement.text.sql);
    tokens.positions().filter_map(|at| Some(tokens.name(at)?.0.bare)).collect()
}

/// The DELETE of the row that an INSERT writes. It compares the strings that fit on the line of a directive.
fn deletion_of(engine: Engine, insertion: &str) -> Option<String> {
    let tokens = tokens(engine, insertion);
    let mut rest = Reader::new(&tokens).after("insert into")?;
    let table = rest.take(rest.rest.iter().position(|token| token.is_symbol("("))?).text();
    let columns = rest.group()?.items();
    let values = rest.after("values")?.group()?.items();
    let equals = |(column, value): (&Reader<'_>, &Reader<'_>)| {
        let is_short =
            matches!(value.rest, [one] if one.kind == Kind::Text && !one.text.contains(char::is_whitespace));
        is_short.then(|| format!("{} = {}", column.text(), value.text()))
    };
    let conditions = Vec::from_iter(columns.iter().zip(&values).filter_map(equals));
    (!conditions.is_empty()).then(|| format!("DELETE FROM {table} WHERE {}", conditions.join(" AND ")))
}
